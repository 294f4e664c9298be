using System.Text.Json;
using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Gateway.Tests.Supervision;

/// <summary>Follows each project's README. Python's other packages come from the tests' own environment. Packages.Tests has the projects in C#.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class The_project_that_init_writes : IDisposable
{
    private readonly Workspace workspace = new();

    public void Dispose() => workspace.Dispose();

    [Theory]
    [InlineData("python", ShellKind.Bash)]
    [InlineData("python", ShellKind.Zsh)]
    [InlineData("python", ShellKind.PowerShell)]
    [InlineData("typescript", ShellKind.Bash)]
    [InlineData("typescript", ShellKind.Zsh)]
    [InlineData("typescript", ShellKind.PowerShell)]
    public async Task Passes_its_test_and_runs(string language, ShellKind shell)
    {
        var run = await FollowReadmeAsync(language, [], shell);

        run.Output.GetProperty("paid").GetBoolean().ShouldBeTrue();
        (await workspace.Start(Workspace.Tool, "init", language).ExitCodeAsync()).ShouldBe(2, "it overwrites nothing");
    }

    // The frameworks of one language have the same commands.
    [Theory]
    [InlineData("python", "openai-agents", true, ShellKind.Zsh)]
    [InlineData("python", "langgraph", true, ShellKind.PowerShell)]
    [InlineData("typescript", "openai-agents", true, ShellKind.Zsh)]
    [InlineData("typescript", "ai-sdk", false, ShellKind.PowerShell)]
    public async Task Passes_its_test_and_runs_the_agent_of_a_framework(string language, string framework, bool namesAgent, ShellKind shell)
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("Which order?"));
        // The environment lacks extras that a framework's dependencies declare and do not use here.
        workspace.Variables["PIP_NO_DEPS"] = "1";
        if (framework == "langgraph")
            workspace.Variables["PATH"] = $"{Path.GetDirectoryName(Sdk.Frameworks["python langgraph"][^3])}:{workspace.Variables["PATH"]}";
        workspace.Variables["COORDINATION_MODEL_OPENAI_URL"] = workspace.Variables["OPENAI_BASE_URL"] = $"{provider.Endpoint}";
        workspace.Variables["OPENAI_AGENTS_DISABLE_TRACING"] = "1";

        var run = await FollowReadmeAsync(language, ["--framework", framework], shell);

        run.Output.GetProperty("text").GetString().ShouldBe("Which order?");
        var shown = await workspace.RunAsync(Workspace.Tool, "runs", "show", run.Id, "--transcript", "--database", ".coordination/dev.db");
        shown.ShouldMatch(namesAgent ? @"(?i)call 1 +clerk: " : "call 1 ");
    }

    /// <summary>Installs and tests the project, starts <c>dev</c>, and returns the run of the command that it prints.</summary>
    private async Task<Workspace.ApiRun> FollowReadmeAsync(string language, string[] options, ShellKind shell)
    {
        var packages = shell == ShellKind.Bash ? "packages" : "Zoë's - [new] #1; 5%";
        var (pack, passed) =
            language == "python"
                ? ("python3 -m pip wheel --no-deps --no-build-isolation --wheel-dir packages", "1 passed")
                : ("npm pack --ignore-scripts --pack-destination packages", "pass 1");
        (workspace.Variables["PIP_NO_INDEX"], workspace.Variables["npm_config_prefer_offline"]) = ("1", "true");
        workspace.Variables["npm_config_audit"] = "false";
        await workspace.RunAsync("sh", "-c", $"mkdir packages && {pack} '{ManualBlock.Root}/sdks/{language}'");
        if (packages != "packages")
            Directory.Move(workspace.PathOf("packages"), workspace.PathOf(packages));

        var readme = await workspace.RunAsync([Workspace.Tool, "init", language, "--packages", packages, .. options]);
        var commands = string.Concat(
                ManualBlock.Of("README.md", readme).Where(block => block.Mark == "sh").Select(block => block.For(shell))
            )
            .Replace("-m venv", "-m venv --system-site-packages")
            .Replace("dev --watch", $"dev --port {workspace.Port} --watch");
        var terminal = workspace.Start(shell.Running(commands));

        await terminal.LineAsync(passed);
        var started = await workspace.RunAsync(
            shell.Running((await terminal.LineAsync("curl ")).Replace("curl", "curl -sS --noproxy '*'"))
        );
        var run = await workspace.SettledAsync(JsonElement.Parse(started).GetProperty("id").GetString()!);
        run.Status.ShouldBe("completed", $"{run.Failure}");
        return run;
    }
}
