using System.Text.Json.Nodes;

namespace Coordination.Mcp.Server.Tests;

/// <summary>The conformance suite and the TypeScript client against a host process.</summary>
[Trait("needs", "servers"), Trait("long", "mcp")]
public sealed class Public_mcp_programs(EmbeddedServer server)
{
    private const string Suite = "node_modules/@modelcontextprotocol/conformance/dist/index.js";
    private static readonly string Folder = Path.Combine(ManualBlock.Root, "tests", "Coordination.Mcp.Server.Tests", "node");
    private static readonly Lazy<Task<string>> Installed = new(() => RunAsync("npm", ["ci", "--no-audit", "--no-fund"]));

    // "all" has the scenarios of older revisions too, and counts the failures of tasks, which the requirements do not.
    [Theory, InlineData("--requirements", "2026-07-28"), InlineData("--suite", "all")]
    public async Task Find_no_failure_beyond_the_baseline(string option, string selection)
    {
        using var installation = await Installation.CreateAsync();
        // The suite cannot present a token.
        await installation.StartHostAsync(
            ("DOTNET_ENVIRONMENT", "Development"),
            ("Coordination__Mcp__ToolsFile", "conformance-tools.json")
        );
        await installation.StartWorkerAsync();
        await new RawClient(installation.Url, null).RunAsync("slow_compute", new { seconds = 0 });

        var results = Directory
            .CreateDirectory(Path.Combine(ManualBlock.Root, "artifacts", "test-results", $"mcp-conformance-{selection}"))
            .FullName;

        var output = await NodeAsync(
            Suite,
            "server",
            "--url",
            installation.Url,
            option,
            selection,
            "--expected-failures",
            "baseline.yml",
            "--output-dir",
            results
        );

        await File.WriteAllTextAsync(Path.Combine(results, "summary.txt"), output, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Fetch_a_task_that_was_started_before_host_and_worker_were_killed()
    {
        using var installation = await Installation.CreateAsync();
        var (settings, token) = (
            installation.WithTokensOf(server.Issuer, EmbeddedServer.Tools),
            server.Issuer.Token(installation.Url, "ada", "support", "acme")
        );
        await installation.StartHostAsync(settings);
        await installation.StartWorkerAsync();
        var taskId = (await NodeAsync("client.mjs", installation.Url, token, "start")).Trim();

        installation.KillAll();
        await installation.StartHostAsync(settings);
        await installation.StartWorkerAsync();

        JsonNode
            .Parse(await NodeAsync("client.mjs", installation.Url, token, "fetch", taskId))
            .ShouldBeJson($$"""{ "repeated": "{{taskId}}", "result": { "runId": "{{taskId}}", "status": "completed", "output": true } }""");
    }

    [Fact]
    public async Task Accept_recursive_schemas_and_a_handle_in_an_older_revision() =>
        (await NodeAsync("client.mjs", server.Url, server.As("typescript").Token!, "legacy")).Trim().ShouldBe("completed running");

    private static async Task<string> NodeAsync(params string[] arguments)
    {
        await Installed.Value;
        return await RunAsync(NodeEnvironment.Current, arguments);
    }

    private static async Task<string> RunAsync(string program, string[] arguments)
    {
        using var process = new ChildProcess(program, arguments, Folder);
        var (code, output) = await process.EndAsync();
        code.ShouldBe(0, output);
        return output;
    }
}
