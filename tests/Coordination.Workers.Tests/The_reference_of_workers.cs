using System.Reflection;

namespace Coordination.Workers.Tests;

/// <summary>The page must not drift from the code.</summary>
public sealed class The_reference_of_workers
{
    private static readonly string Page = File.ReadAllText(Repository.Path("docs/reference/workers.md"));

    [Theory]
    [InlineData(typeof(AgentOptions))]
    [InlineData(typeof(WorkerOptions))]
    [InlineData(typeof(BackendOptions))]
    [InlineData(typeof(EffectTool))]
    public void Names_every_member(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Select(property => property.Name)
            .Where(name => name != nameof(EffectTool.Id) && !Page.Contains($"`{name}`", StringComparison.Ordinal))
            .ShouldBeEmpty();
}
