using System.Text;
using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>The command line installed from its package, and the agent that the readme of the package Coordination shows, on real servers.</summary>
[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class The_installed_tool(Feed feed)
{
    private const string Plan = """
        { "name": "greeting", "steps": [{ "id": "greet", "agentType": "greeter", "input": { "name": "Ada" } }] }
        """;

    [Fact]
    public async Task Makes_the_tables_hosts_runs_and_submits_one_to_its_end()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = (await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct)).ToString();
        var database = await (await TestServers.Postgres(ct)).NewDatabaseAsync(ct: ct);
        var url = $"http://127.0.0.1:{FreePort.Next()}";
        using var outside = new Outside(feed);
        outside.Environment["Coordination__Broker"] = broker;
        outside.Environment["Coordination__Database"] = database;
        outside.Environment["Coordination__Monitor__AllowAnonymous"] = "viewer";

        await outside.RunAsync("dotnet", "tool", "install", "Coordination.Tool", "--tool-path", "tools", "--version", feed.Version);
        var coordination = Path.Combine(outside.Folder, "tools", "coordination");
        await outside.RunAsync(coordination, "migrate");
        using var host = outside.Start(coordination, "host", "--monitor", "--urls", url);
        var program = await outside.BuildAsync("Greetings", Agent(), "dotnet add package Coordination");
        using var agent = outside.Start(program, "--Coordination:Role=Worker");
        await Eventually.Until(
            async () => (await outside.RunAsync(coordination, "agents", "list")).Contains("greeter", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            $"the agent to announce itself. {host.Output}{agent.Output}",
            ct
        );

        var submitted = await outside.RunAsync(coordination, "submit", outside.Write("plan.json", Plan), "--wait");

        submitted.ShouldContain("Welcome, Ada.");
        using var http = new HttpClient();
        (await http.GetStringAsync(new Uri($"{url}/coordination/"), ct)).ShouldContain("<html");
    }

    /// <summary>Returns the readme's program as a service, without its own submission.</summary>
    private string Agent()
    {
        using var package = feed.Open("Coordination");
        var shown = Page.BlockAfter(Encoding.UTF8.GetString(package.Read("README.md")), "a whole program:");
        var submission = shown[shown.IndexOf("var runs", StringComparison.Ordinal)..shown.IndexOf("record ", StringComparison.Ordinal)];
        return shown.Replace(submission, "await host.WaitForShutdownAsync();\n", StringComparison.Ordinal);
    }
}
