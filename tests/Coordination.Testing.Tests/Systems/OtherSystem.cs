using System.Diagnostics;

namespace Coordination.Testing.Tests.Systems;

/// <summary>The system that the suite <c>windows</c> tests, and the files that <c>prepare.sh</c> has built for it. CONTRIBUTING.md has the variables.</summary>
public sealed class OtherSystem : IAsyncLifetime
{
    public const string Collection = "another system";

    private readonly string? prepared = Variable("COORDINATION_WINDOWS_FILES");

    public OtherSystem() => Files = Path.GetFullPath(prepared ?? Directory.CreateTempSubdirectory("coordination-windows-").FullName);

    /// <summary>The command that starts a Windows program. If it is empty, the programs are for this system.</summary>
    public static IReadOnlyList<string> Launcher { get; } = Variable("COORDINATION_WINDOWS_LAUNCHER")?.Split(' ') ?? [];

    public static string Sources { get; } = Path.Combine(ManualBlock.Root, "tests/Coordination.Testing.Tests/Systems");

    public string Files { get; }

    public async ValueTask InitializeAsync()
    {
        if (prepared is not null)
            return;
        Launcher.ShouldNotBeEmpty("Set COORDINATION_WINDOWS_LAUNCHER or COORDINATION_WINDOWS_FILES, as CONTRIBUTING.md describes.");
        var start = new ProcessStartInfo(Path.Combine(Sources, "prepare.sh"), [Files, "win-x64"])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{Path.GetDirectoryName(PythonEnvironment.Interpreter)}:{start.Environment["PATH"]}";
        var result = await Process.RunAndCaptureTextAsync(start, TestContext.Current.CancellationToken);
        result.ExitStatus.ExitCode.ShouldBe(0, result.StandardOutput + result.StandardError);
    }

    public ValueTask DisposeAsync()
    {
        if (prepared is null)
            Directory.Delete(Files, recursive: true);
        return ValueTask.CompletedTask;
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}

[CollectionDefinition(OtherSystem.Collection)]
public sealed class OtherSystemTests : ICollectionFixture<OtherSystem>;
