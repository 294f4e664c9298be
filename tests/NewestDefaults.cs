using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Coordination.Tests;

/// <summary>Gives the newest defaults to every host, worker, client and test context of a test program, and to the processes that it starts.</summary>
file static class NewestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Environment.SetEnvironmentVariable(Testing.TestDefaults.Variable, Testing.TestDefaults.Newest);
}

/// <summary>For the tests of a program that names no defaults. They run after all others, because the variable belongs to the whole process.</summary>
[SuppressMessage("Usage", "xUnit1073", Justification = "Every test project has this file, and only some use the collection.")]
[CollectionDefinition(DisableParallelization = true)]
public sealed class WithoutNamedDefaults : ICollectionFixture<WithoutNamedDefaults>, IDisposable
{
    public WithoutNamedDefaults() => Environment.SetEnvironmentVariable(Testing.TestDefaults.Variable, null);

    public void Dispose() => NewestDefaults.Apply();
}
