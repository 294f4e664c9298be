using Coordination.Testing;

namespace Coordination.Gateway.Tests;

/// <summary>An SDK under test. To add one, write its two programs like those in <c>programs/python</c>, and list it in <see cref="All"/>.</summary>
/// <param name="Name">Its folder in <c>sdks</c>.</param>
/// <param name="Interpreter">The command that serves <c>interpreter.v1</c>, which executes random programs.</param>
/// <param name="Agents">The command that serves the fixed agents <c>caller.v1</c> and <c>counter.v1</c>.</param>
internal sealed record Sdk(string Name, string[] Interpreter, string[] Agents)
{
    private static readonly Sdk[] All = [new("python", Python("interpreter.py"), Python("agents.py"))];

    public static TheoryData<string> Names => [.. All.Select(sdk => sdk.Name)];

    public static Sdk Named(string name) => All.Single(sdk => sdk.Name == name);

    private static string[] Python(string program) =>
        [
            "env",
            $"PYTHONPATH={Path.Combine(ManualBlock.Root, "sdks/python/src")}",
            Environment.GetEnvironmentVariable("COORDINATION_PYTHON") ?? Path.Combine(ManualBlock.Root, "artifacts/python/bin/python"),
            "-B",
            Path.Combine(ManualBlock.Root, "tests/Coordination.Gateway.Tests/programs/python", program),
        ];
}
