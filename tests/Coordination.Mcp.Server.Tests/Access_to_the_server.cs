using System.Net;
using System.Text.Json.Nodes;
using Coordination.Mcp.Server.Worker;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Mcp.Server.Tests;

public sealed class Access_to_the_server(EmbeddedServer server)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Starts_with_a_challenge_that_leads_to_the_issuer()
    {
        using var response = await new RawClient(server.Url, null).PostAsync("tools/list", new { });

        response.StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        var metadata = JsonNode.Parse(await RawClient.Http.GetStringAsync($"{response.Headers.WwwAuthenticate}".Split('"')[1], Token))!;
        ($"{metadata["resource"]}", $"{metadata["authorization_servers"]![0]}").ShouldBe((server.Url, server.Issuer.Url));
        $"{metadata["scopes_supported"]![0]}".ShouldBe("api://agents/run");
        $"{response.Headers.WwwAuthenticate}".ShouldEndWith("scope=\"api://agents/run\"");
    }

    [Fact]
    public async Task Needs_a_valid_token_of_the_issuer_for_this_audience()
    {
        var (issuer, past) = (server.Issuer, TimeProvider.System.GetUtcNow().UtcDateTime.AddHours(-1));
        string[] tokens =
        [
            issuer.Token("monitor", "a", "admin", "*"),
            issuer.Token(server.Url, "a", "admin", "*", token => token.Issuer = "https://other.example.org"),
            issuer.Token(server.Url, "a", "admin", "*", token => (token.NotBefore, token.Expires) = (past.AddHours(-1), past)),
            issuer.Token(server.Url, "a", "admin", "*", token => token.SigningCredentials = null),
        ];

        foreach (var token in tokens)
            (await StatusAsync(new RawClient(server.Url, token))).ShouldBe(HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task Needs_a_subject_a_role_a_tenant_and_the_right_host_and_origin()
    {
        var client = server.As("a");
        RawClient[] refused =
        [
            server.As(""),
            server.As("a", roles: "accountant"),
            server.As("a", tenants: ""),
            client with
            {
                Headers = [("Coordination-Tenant", "globex")],
            },
            client with
            {
                Headers = [("Host", "other.example.org")],
            },
            client with
            {
                Headers = [("Origin", "https://other.example.org")],
            },
        ];

        (await StatusAsync(client with { Headers = [("Origin", server.Url[..^4])] })).ShouldBe(HttpStatusCode.OK);
        foreach (var other in refused)
            (await StatusAsync(other)).ShouldBe(HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Is_limited_to_the_listed_tools_of_the_callers_roles()
    {
        var viewer = server.As("viewer", "viewer");

        (await viewer.SendAsync("tools/list", new { }))["tools"]!
            .AsArray()
            .Select(tool => $"{tool!["name"]}")
            .ShouldBe(["greet", "run_status", "run_cancel"]);
        (await viewer.CallAsync("fail", new { })).Error().ShouldBe("This requires the role operator.");
        $"{(await viewer.CallAsync("echo", new { }))["message"]}".ShouldContain("Unknown tool");
        (await server.AuditAsync("viewer")).ShouldBe(["mcp run.submit forbidden"]);
    }

    [Fact]
    public async Task Shows_no_run_of_another_caller_or_tenant()
    {
        var owner = server.As("owner", "admin");
        var taskId = await owner.StartAsync("ask", new { id = "pay" });
        var key = (await owner.UntilAsync(taskId, "input_required"))["inputRequests"]!.AsObject().Single().Key;
        var unknown = $"{await owner.GetAsync($"{Guid.NewGuid()}")}";

        foreach (var other in new[] { server.As("stranger", "admin", "*"), server.As("owner", "admin", "globex") })
        {
            $"{await other.GetAsync(taskId)}".ShouldBe(unknown);
            $"{await other.AnswerAsync(taskId, key, new { answer = true })}".ShouldBe(unknown);
            $"{await other.SendAsync("tasks/cancel", new { taskId })}".ShouldBe(unknown);
            (await other.CallAsync("run_status", new { runId = taskId })).Error().ShouldBe("There is no such run.");
            (await other.CallAsync("run_cancel", new { runId = taskId })).Error().ShouldBe("There is no such run.");
        }
    }

    [Fact]
    public async Task Makes_a_caller_with_several_tenants_choose_one()
    {
        var client = server.As("several", tenants: "acme globex");

        (await client.CallAsync("greet", new { name = "a" })).Error().ShouldContain("Coordination-Tenant");
        await (client with { Headers = [("Coordination-Tenant", "globex")] }).StartAsync("greet", new { name = "a" });

        (await server.RunsOfAsync("several")).ShouldBe(["globex greet"]);
    }

    [Theory]
    [InlineData("{"), InlineData("""{ "a": 1, "a": 2 }"""), InlineData("""{ "a": "\ud800" }""")]
    public async Task Is_refused_to_malformed_json(string arguments)
    {
        using var response = await server
            .As("a")
            .PostAsync(
                $$"""{ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": { "name": "fail", "arguments": {{arguments}} } }"""
            );

        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Theory, InlineData("Transfer-Encoding", "chunked"), InlineData("Expect", "100-continue")]
    public async Task Is_refused_to_a_request_above_the_limit(string header, string value)
    {
        using var response = await server.As("a").PostAsync($"\"{new string('x', 1024 * 1024)}\"", (header, value));

        response.StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
    }

    [Fact]
    public async Task Without_an_issuer_is_local_bounded_and_leaves_the_applications_sign_in_alone()
    {
        var url = $"http://127.0.0.1:{FreePort.Next()}/mcp";
        await using (var production = Application("Production"))
            Should.Throw<InvalidOperationException>(() => production.MapCoordinationMcpServer()).Message.ShouldContain("no Authority");
        await using var app = Application("Development");
        app.MapCoordinationMcpServer();
        await app.StartAsync(Token);
        var client = new RawClient(url, null) { HasTasks = false };

        (await StatusAsync(client with { Headers = [("Host", "other.example.org")] })).ShouldBe(HttpStatusCode.Forbidden);
        (await app.Services.GetRequiredService<IAuthenticationSchemeProvider>().GetDefaultAuthenticateSchemeAsync())!.Name.ShouldBe(
            "Cookies"
        );
        // One of the two waits, and the other is refused.
        Task<JsonNode>[] calls = [client.CallAsync("doze", new { seconds = 600 }), client.CallAsync("doze", new { seconds = 600 })];
        (await await Task.WhenAny(calls)).Error().ShouldContain("busy");
        await app.StopAsync(Token);
        // A server that shuts down does not keep its callers waiting.
        (await Task.WhenAll(calls)).ShouldContain(result =>
            result.Text().Contains("still running", StringComparison.Ordinal)
            || result.Text().Contains("may still start", StringComparison.Ordinal)
        );

        WebApplication Application(string environment)
        {
            var builder = EmbeddedServer.Builder(url, $"{server.Database}.{environment}", environment);
            builder.Services.AddToolAgents().AddAuthentication().AddCookie();
            builder.Services.AddCoordinationMcpServer(mcp => (mcp.ToolsFile, mcp.MaxWaitingCalls) = (EmbeddedServer.Tools, 1));
            return builder.Build();
        }
    }

    [Fact]
    public async Task Cannot_be_offered_under_the_login_of_a_team()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Services.AddCoordinationClient($"Host=127.0.0.1;Port={FreePort.Next()};Username=team-billing");
        builder.Services.AddCoordinationMcpServer(mcp => mcp.ToolsFile = EmbeddedServer.Tools);
        await using var app = builder.Build();

        Should
            .Throw<InvalidOperationException>(() => app.MapCoordinationMcpServer())
            .Message.ShouldContain("needs the host's database login");
    }

    private static async Task<HttpStatusCode> StatusAsync(RawClient client)
    {
        using var response = await client.PostAsync("tools/list", new { });
        return response.StatusCode;
    }
}
