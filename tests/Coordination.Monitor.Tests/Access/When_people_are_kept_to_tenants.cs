using System.Net;
using System.Text.Json;
using Coordination.Workers;
using Microsoft.AspNetCore.Routing;

namespace Coordination.Monitor.Tests.Access;

/// <summary>Whoever is kept to a tenant sees and changes its work alone, on whatever page and by whatever address.</summary>
[Trait("kind", "security")]
[Trait("req", "OPS-02")]
public abstract class When_people_are_kept_to_tenants
{
    private const string Red = "operator,approver,payload-reader,of:red";
    private static readonly string[] Closed =
    [
        "overview",
        "notices",
        "resolve",
        "voters",
        "timers",
        "dead-letters",
        "dead-letters/groups",
        "agents",
        "figures",
        "figures/agents",
        "spend",
        "budgets",
        "backends",
        "registry",
        "contracts",
        "contracts/schemas",
        "flow",
        "operations",
        "stops",
        "audit",
    ];
    private readonly CancellationToken ct = TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_address_tells_of_the_work_of_others()
    {
        await using var host = await HostAsync();
        var blue = await AskingAsync(host, "blue");
        await AskingAsync(host, "red");
        var told = new List<string>();
        var paths = host.Get<IEnumerable<EndpointDataSource>>()
            .SelectMany(source => source.Endpoints)
            .OfType<RouteEndpoint>()
            .Where(endpoint => endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods.Contains("GET") is true)
            .Select(endpoint => endpoint.RoutePattern.RawText!)
            .Where(path => path.StartsWith("/coordination/api/v1/", StringComparison.Ordinal))
            .Select(path => path["/coordination/api/v1/".Length..])
            .Where(path => path is not "events" && !path.StartsWith("openapi", StringComparison.Ordinal))
            .ToList();
        paths.Count.ShouldBeGreaterThan(30);

        foreach (var path in paths)
        {
            var asked = path.Replace("{id:guid}", $"{blue}", StringComparison.Ordinal)
                .Replace("{ballot:guid}", $"{blue}", StringComparison.Ordinal)
                .Replace("{id:long}", "1", StringComparison.Ordinal)
                .Replace("{step}", "one", StringComparison.Ordinal)
                .Replace("{type}", "coder", StringComparison.Ordinal);
            var (status, text) = await host.TextAsync($"{asked}?a={blue}&b={blue}&run={blue}&correlation={blue}", Red);
            if (text.Contains("blue", StringComparison.Ordinal) || status >= 500)
                told.Add($"{asked}: {status} {text}");
            if (path.Contains("{id:guid}", StringComparison.Ordinal) && status is not (404 or 403))
                told.Add($"{asked}: {status}");
        }

        told.ShouldBeEmpty();
        foreach (var path in Closed)
            (await host.TextAsync(path, Red)).Status.ShouldBe((int)HttpStatusCode.Forbidden, path);
    }

    [Fact]
    public async Task Lists_counts_and_decisions_are_of_their_own_work()
    {
        await using var host = await HostAsync();
        var blue = await AskingAsync(host, "blue");
        var red = await AskingAsync(host, "red");

        var listed = await host.GetAsync("runs", Red);
        listed.GetProperty("rows").EnumerateArray().Select(row => row.GetProperty("runId").GetGuid()).ShouldBe([red]);
        (await host.GetAsync("runs/count", Red)).GetProperty("total").GetInt64().ShouldBe(1);
        var facets = await host.GetAsync("runs/facets", Red);
        facets.GetProperty("status").EnumerateObject().Sum(status => status.Value.GetInt64()).ShouldBe(1);
        (await host.TextAsync("runs?q=tenant:blue", Red)).Text.ShouldNotContain("for-blue");
        var waiting = (await host.GetAsync("decisions", Red)).GetProperty("rows").EnumerateArray().ToList();
        waiting.ShouldHaveSingleItem().GetProperty("runId").GetGuid().ShouldBe(red);
        (await host.GetAsync($"decisions?id=question:{red}:one", Red)).GetProperty("total").GetInt32().ShouldBe(1);
        (await host.GetAsync($"decisions?id=question:{blue}:one", Red)).GetProperty("total").GetInt32().ShouldBe(0);
        (await host.GetAsync("me", Red)).GetProperty("tenants").EnumerateArray().Single().GetString().ShouldBe("red");
        (await host.GetAsync("runs/count", "viewer,of:*")).GetProperty("total").GetInt64().ShouldBe(2);
        (await host.GetAsync("runs/count", "viewer")).GetProperty("total").GetInt64().ShouldBe(0, "whoever has no tenant sees nothing");
    }

    [Fact]
    public async Task What_they_do_reaches_their_own_work_alone()
    {
        await using var host = await HostAsync();
        var blue = await AskingAsync(host, "blue");
        var red = await AskingAsync(host, "red");

        (
            await ActAsync(
                host,
                new
                {
                    kind = "run.cancel",
                    targets = new[] { new { run = blue } },
                    reason = "x",
                }
            )
        ).ShouldBe(HttpStatusCode.NotFound);
        (
            await ActAsync(
                host,
                new
                {
                    kind = "run.answer",
                    targets = new[]
                    {
                        new
                        {
                            run = blue,
                            step = "one",
                            question = "colour",
                        },
                    },
                    parameters = new { answer = "red" },
                }
            )
        ).ShouldBe(HttpStatusCode.NotFound);
        (
            await ActAsync(
                host,
                new
                {
                    kind = "dead-letter.discard",
                    select = new { reason = "POISON" },
                    reason = "x",
                }
            )
        ).ShouldBe(HttpStatusCode.NotFound);
        (
            await ActAsync(
                host,
                new
                {
                    kind = "run.cancel",
                    select = new { query = "name:asks" },
                    reason = "x",
                }
            )
        ).ShouldBe(HttpStatusCode.Accepted);

        (await host.Runs.WaitAsync(red, TimeSpan.FromSeconds(30), ct)).Status.ShouldBe("cancelled");
        (await host.GetAsync($"runs/{blue}", "viewer,of:*"))
            .GetProperty("run")
            .GetProperty("endedAt")
            .ValueKind.ShouldBe(JsonValueKind.Null);
    }

    [Fact]
    public async Task The_live_page_hears_of_their_own_runs()
    {
        await using var host = await HostAsync();
        using var request = MonitorHost.Request("events?topics=runs", Red);
        using var answer = await host.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        using var stream = new StreamReader(await answer.Content.ReadAsStreamAsync(ct));
        await AskingAsync(host, "blue");
        var red = await AskingAsync(host, "red");

        var heard = "";
        using var maxWait = CancellationTokenSource.CreateLinkedTokenSource(ct);
        maxWait.CancelAfter(TimeSpan.FromSeconds(30));
        while (!heard.Contains($"{red}", StringComparison.Ordinal))
            heard += await stream.ReadLineAsync(maxWait.Token);

        heard.ShouldNotContain("blue");
    }

    private protected abstract Task<MonitorHost> StartAsync(Action<HostSetting> set);

    private Task<MonitorHost> HostAsync() =>
        StartAsync(setting =>
            setting.Monitor = monitor =>
                monitor.TenantsOf = user =>
                    user.Claims.Where(claim => claim.Value.StartsWith("of:", StringComparison.Ordinal)).Select(claim => claim.Value[3..])
        );

    /// <summary>A run of a tenant that waits for a person.</summary>
    private async Task<Guid> AskingAsync(MonitorHost host, string tenant)
    {
        var run = await host.Runs.SubmitAsync(
            Plans.One("asks", new Job { Do = "ask", Says = $"input-of-{tenant}" }),
            new SubmitOptions
            {
                Tenant = tenant,
                BusinessScope = $"for-{tenant}",
                Requester = $"clerk-of-{tenant}",
            },
            ct
        );
        await host.UntilAsync($"runs?q=id:{run:N}+waits:person", page => page.GetProperty("rows").GetArrayLength() == 1, "viewer,of:*");
        return run;
    }

    private async Task<HttpStatusCode> ActAsync(MonitorHost host, object operation)
    {
        using var request = MonitorHost.Request("operations", Red);
        request.Method = HttpMethod.Post;
        request.Headers.Add("X-Coordination", "1");
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        request.Content = JsonContent.Create(operation);
        using var answer = await host.Http.SendAsync(request, ct);
        return answer.StatusCode;
    }
}

public sealed class When_people_of_tenants_look_into_a_file : When_people_are_kept_to_tenants
{
    private protected override Task<MonitorHost> StartAsync(Action<HostSetting> set) => MonitorHost.EmbeddedAsync(set);
}

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_people_of_tenants_look_at_servers : When_people_are_kept_to_tenants
{
    private protected override Task<MonitorHost> StartAsync(Action<HostSetting> set) =>
        MonitorHost.OnServersAsync(TestContext.Current.CancellationToken, set);
}
