using System.Net;
using Npgsql;

namespace Coordination.Mcp.Server.Tests;

[Trait("tier", "wide")]
public sealed class The_host(EmbeddedServer server)
{
    [Fact, Trait("needs", "servers")]
    public async Task Serves_nothing_by_default_and_the_listed_tools_with_the_monitors_tokens()
    {
        using var installation = await Installation.CreateAsync();
        var client = new RawClient(installation.Url, server.Issuer.Token(installation.Url, "ada", "support", "acme"));
        await installation.StartHostAsync(("DOTNET_ENVIRONMENT", "Development"));
        using (var response = await client.PostAsync("tools/list", new { }))
            response.StatusCode.ShouldBe(HttpStatusCode.NotFound);
        installation.KillAll();
        await installation.StartHostAsync(installation.WithTokensOf(server.Issuer, EmbeddedServer.Tools));
        await installation.StartWorkerAsync();

        var id = await client.StartAsync("ask", new { id = "pay", requestKey = "k" });
        var key = (await client.UntilAsync(id, "input_required"))["inputRequests"]!.AsObject().Single().Key;
        await client.AnswerAsync(id, key, new { answer = true });

        (await client.UntilAsync(id, "completed"))["result"]!.Text().ShouldBe("true");
        (await client.StartAsync("ask", new { id = "pay", requestKey = "k" })).ShouldBe(id);
        (await client.CallAsync("greet", new { })).Error().ShouldContain("'name' is missing");
        var otherTenant = client with { Token = server.Issuer.Token(installation.Url, "ada", "support", "globex") };
        $"{await otherTenant.GetAsync(id)}".ShouldContain("no such run");
    }

    [Fact, Trait("needs", "servers")]
    public async Task Returns_the_handle_of_an_accepted_run_when_the_database_fails_during_the_call()
    {
        var token = TestContext.Current.CancellationToken;
        var database = new NpgsqlConnectionStringBuilder(await (await TestServers.Postgres(token)).NewInstallationAsync(token));
        await using var proxy = new TcpProxy(database.Host!, database.Port);
        // The text of a prepared statement would pass the proxy only once.
        (database.Host, database.Port, database.MaxAutoPrepare) = ("127.0.0.1", proxy.Port, 0);
        using var installation = new Installation(
            $"{await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token)}",
            database.ConnectionString
        );
        await installation.StartHostAsync(
            ("DOTNET_ENVIRONMENT", "Development"),
            ("Coordination__Mcp__ToolsFile", EmbeddedServer.Tools),
            ("Coordination__Runs__AgentTypes__0", "sleeper")
        );
        var first = await new RawClient(installation.Url, null).StartAsync("doze", new { seconds = 600, requestKey = "k" });
        var client = new RawClient(installation.Url, null) { HasTasks = false };

        // The call reads its run once, and then polls it.
        var reads = 0;
        proxy.OnRequest = text =>
        {
            if (text.Contains("journal_head") && Interlocked.Increment(ref reads) == 3)
                proxy.CutAtRequest("journal_head", times: int.MaxValue);
        };
        var repeated = await client.CallAsync("doze", new { seconds = 600, requestKey = "k" });

        proxy.Struck.ShouldBePositive();
        repeated.Text().ShouldStartWith($"Run {first} is still running. Do not repeat the call.");
    }

    [Theory]
    [InlineData("tools.json", "Access to the MCP server is not configured")]
    [InlineData(
        "coordination.runtimeconfig.json",
        "Coordination:Mcp:ToolsFile: coordination.runtimeconfig.json, line 2: runtimeOptions is not a member"
    )]
    public async Task Does_not_start_with_a_bad_file_or_without_an_issuer(string file, string fault)
    {
        var port = FreePort.Next();
        string[] arguments = ["host", "--broker", $"amqp://a:b@127.0.0.1:{port}/", "--database", $"Host=127.0.0.1;Port={port}"];
        using var host = ChildProcess.Dotnet(
            "coordination.dll",
            arguments,
            ("Coordination__Mcp__ToolsFile", file),
            ("ASPNETCORE_ENVIRONMENT", "Production")
        );

        var (code, output) = await host.EndAsync();

        code.ShouldBe(2);
        output.ShouldContain(fault);
    }
}
