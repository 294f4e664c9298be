using Coordination.Testing;

namespace Coordination.Gateway.Tests;

/// <summary>An SDK under test. To add one, write its programs like those in <c>programs/python</c>, and list it in <see cref="All"/>.</summary>
/// <param name="Name">Its folder in <c>sdks</c>.</param>
/// <param name="Interpreter">The command that serves <c>interpreter.v1</c>, which executes random programs.</param>
/// <param name="Agents">The command that serves the fixed agents <c>caller.v1</c> and <c>counter.v1</c>.</param>
/// <param name="Models">The command that serves <c>asker.v1</c>, <c>impatient.v1</c> and <c>talker.v1</c>, which use the providers' clients.</param>
/// <param name="Differential">The command that serves <c>differential.v1</c>, which executes source text with and without the engine.</param>
internal sealed record Sdk(string Name, string[] Interpreter, string[] Agents, string[] Models, string[] Differential)
{
    private static readonly Sdk[] All =
    [
        new("python", Python("interpreter.py"), Python("agents.py"), Python("models.py"), Python("differential.py")),
        new("typescript", TypeScript("interpreter.ts"), TypeScript("agents.ts"), TypeScript("models.ts"), TypeScript("differential.ts")),
    ];

    /// <summary>For each agent framework, the command that serves <c>clerk.v1</c> and <c>mailer.v1</c>.</summary>
    public static Dictionary<string, string[]> Frameworks { get; } =
        new()
        {
            ["python openai-agents"] = Python("frameworks/with_openai_agents.py"),
            ["python langgraph"] = Python("frameworks/with_langgraph.py", "COORDINATION_PYTHON_LANGGRAPH", "python-langgraph"),
            ["typescript openai-agents"] = TypeScript("frameworks/with-openai-agents.ts"),
            ["typescript ai chat"] = [.. TypeScript("frameworks/with-ai.ts"), "chat"],
            ["typescript ai messages"] = [.. TypeScript("frameworks/with-ai.ts"), "messages"],
        };

    /// <summary>The command that serves <c>errand.v1</c>, which freezes, crashes or starts subprocesses.</summary>
    public string[] Errands => Name == "python" ? Python("errands.py") : TypeScript("errands.ts");

    /// <summary>The command that serves <c>call.v1</c>, which calls a model with or without the gateway.</summary>
    public string[] ModelCalls(string defaults) =>
        [.. Name == "python" ? Python("model_calls.py") : TypeScript("model-calls.ts"), defaults];

    public static TheoryData<string> Names => [.. All.Select(sdk => sdk.Name)];

    public static Sdk Named(string name) => All.Single(sdk => sdk.Name == name);

    public static string[] TypeScript(string program, string? node = null) =>
        [
            node ?? NodeEnvironment.Current,
            "--import",
            Path.Combine(ManualBlock.Root, "sdks/typescript/tests/resolve.ts"),
            Path.Combine(ManualBlock.Root, "tests/Coordination.Gateway.Tests/programs/typescript", program),
        ];

    public static string[] Python(string program, string variable = "COORDINATION_PYTHON", string environment = "python") =>
        [
            "env",
            $"PYTHONPATH={Path.Combine(ManualBlock.Root, "sdks/python/src")}",
            Environment.GetEnvironmentVariable(variable) ?? Path.Combine(ManualBlock.Root, "artifacts", environment, "bin/python"),
            "-B",
            Path.Combine(ManualBlock.Root, "tests/Coordination.Gateway.Tests/programs/python", program),
        ];
}
