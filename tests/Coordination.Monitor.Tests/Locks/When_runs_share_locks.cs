using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Locks;

/// <summary>Locks and shared records as the API shows and changes them, on both databases.</summary>
public abstract class When_runs_share_locks(bool postgres) : IAsyncLifetime
{
    private const string All = "operator,payload-reader,of:*";
    private static readonly Job Ok = new() { Do = "ok" };
    private MonitorHost host = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        static void Set(HostSetting setting)
        {
            setting.Services = services => services.AddAgent<Counter>("counter");
            setting.Monitor = monitor =>
                monitor.TenantsOf = user =>
                    user.Claims.Where(claim => claim.Value.StartsWith("of:", StringComparison.Ordinal)).Select(claim => claim.Value[3..]);
        }
        host = await (postgres ? MonitorHost.OnServersAsync(Stop, Set) : MonitorHost.EmbeddedAsync(Set));
        await Eventually.Until(
            async () => (await host.Runs.GetAgentTypesAsync(Stop)).Count == 4,
            TimeSpan.FromSeconds(30),
            "the agents",
            Stop
        );
    }

    public async ValueTask DisposeAsync()
    {
        await host.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact, Trait("req", "LCK-04")]
    public async Task A_wait_names_its_holder_until_an_operator_releases_the_lock()
    {
        var holder = await SubmitAsync(Plan.Named("close").Step("hold", "coder", new Job { Do = "wait" }).Locks("account/17"));
        await UntilAsync($"runs?q=id:{holder:N}", page => Rows(page).Count == 1);
        await UntilAsync(
            $"runs/{holder}/waits",
            waits => waits.GetProperty("claims").EnumerateArray().Any(claim => Text(claim, "owner") is not null)
        );
        var first = await SubmitAsync(
            Plan.Named("fees").Step("charge", "coder", Ok with { Says = "17" }).Locks("account/{/says}", "ledger"),
            new() { Priority = RunPriority.High, FairnessKey = "acme" }
        );
        await UntilAsync("runs?q=waits:lock", page => Rows(page).Count == 1);
        var second = await SubmitAsync(Plan.Named("audit").Step("read", "coder", Ok).RunLocks("ledger"));
        await UntilAsync("runs?q=waits:lock", page => Rows(page).Count == 2);

        (await WaitsAsync(first)).ShouldBe([$"lock account/17, held by run {holder} (step hold)"]);
        (await WaitsAsync(second)).ShouldBe(["lock ledger, behind 1 earlier waiter"]);
        var run = await GetAsync($"runs/{first}");
        Text(run, "story").ShouldEndWith("'charge' waits for locks account/17, ledger.");
        (Text(run, "priority"), Text(run, "fairnessKey")).ShouldBe(("high", "acme"));
        run.GetProperty("steps")[0].GetProperty("locks")[0].GetString().ShouldBe("account/{/says}");
        Text(Rows(await GetAsync($"runs/{first}/waits"))[0], "kind").ShouldBe("lock");
        Text((await GetAsync($"runs/{first}/messages")).GetProperty("arrows")[0], "contract").ShouldBe("run.submit.v2");
        var page = await GetAsync("locks?limit=1");
        Text(Rows(await GetAsync($"locks?after={Text(page, "next")}")).Single(), "name").ShouldBe("ledger");
        var queue = await GetAsync("locks/queue?name=ledger&limit=1");
        Text(Rows(await GetAsync($"locks/queue?name=ledger&after={Text(queue, "next")}")).Single(), "runId").ShouldBe($"{second}");
        Rows(await host.GetAsync("locks?tenant=default", "viewer,of:red")).ShouldBeEmpty();

        var reads = host.Get<Reads>();
        var sources = await new ProjectionReads(reads).SourcesAsync([first], Stop);
        var facts = (await new StuckReads(reads).OfAsync(sources, Stop))[0];
        StuckRun.Of(facts with { Now = facts.Now.AddMinutes(5) }).Reason.ShouldBeNull();
        (await host.Get<LockReads>().OverdueAsync(facts.Now - LockAttention.After, Stop)).ShouldBeEmpty();
        var overdue = (await host.Get<LockReads>().OverdueAsync(facts.Now.AddSeconds(1), Stop)).Select(LockAttention.Of);
        overdue
            .Select(item => $"{item.Title}: {item.Detail}")
            .ShouldContain($"A request waits for lock 'account/17': It is held by run {holder} (step hold).");

        var release = new
        {
            name = "account/17",
            run = holder,
            reason = "it hangs",
        };
        (await PostAsync("locks/release", release, "viewer,of:*")).Status.ShouldBe(403);
        (await PostAsync("locks/release", release, "operator,of:red")).Status.ShouldBe(404);
        (await PostAsync("locks/release", release with { reason = " " })).Status.ShouldBe(400);
        (await PostAsync("locks/release", release with { run = first })).Status.ShouldBe(409);
        (await PostAsync("locks/release", release)).Status.ShouldBe(200);

        await UntilAsync($"runs/{holder}", detail => Text(detail.GetProperty("run"), "reason") == "LOCK_TIMEOUT");
        (await WaitsAsync(first)).Single().ShouldStartWith("lock account/17, closed for the lock delay until ");
        Rows(await GetAsync("audit?kind=lock.release")).Select(row => Text(row, "outcome")).ShouldBe(["done", "refused"]);
        (
            await PostAsync(
                "operations",
                new
                {
                    kind = "run.again",
                    targets = new[] { new { run = holder } },
                    parameters = new { force = true },
                    reason = "retry",
                }
            )
        ).Status.ShouldBe(200);
        await UntilAsync("locks/queue?name=account/17", detail => Rows(detail).Count == 2);
    }

    [Fact]
    public async Task A_record_names_the_writer_of_each_version_and_refuses_a_stale_write()
    {
        var put = new
        {
            name = "count/ü_1",
            json = "9007199254740993",
            ifVersion = 0,
            reason = "start",
        };
        (await PostAsync("records", put, "operator,of:*")).Status.ShouldBe(403);
        (await PostAsync("records", put, "operator,payload-reader,of:red")).Status.ShouldBe(404);
        (await PostAsync("records", put with { json = "{\n]" })).Text.ShouldContain("not JSON at line 2");
        (await PostAsync("records", put with { json = $"\"{new string('x', 40_000)}\"" })).Text.ShouldContain("at most 32768");
        (await PostAsync("records", put)).Status.ShouldBe(200);
        (await PostAsync("records", put with { name = "count/üx1" })).Status.ShouldBe(200);
        var holder = await SubmitAsync(Plan.Named("ask").Step("one", "coder", new Job { Do = "ask" }).Locks(put.name));
        await UntilAsync("runs?q=waits:person", page => Rows(page).Count == 1);
        var run = await SubmitAsync(Plan.Named("count").Step("add", "counter", Ok).Records(put.name));
        await UntilAsync("runs?q=waits:lock", page => Rows(page).Count == 1);
        (await PostAsync("records", put with { ifVersion = 1 })).Text.ShouldContain($"is locked by run {holder}");
        await host.Runs.CancelAsync(holder, "ada", cancellationToken: Stop);
        await UntilAsync($"runs/{run}", detail => Text(detail.GetProperty("run"), "status") == "completed");

        (await PostAsync("records", put with { ifVersion = 1 })).Text.ShouldContain("has version 2, not 1");
        Rows(await GetAsync("records?prefix=count/ü_")).Single().GetProperty("version").GetInt64().ShouldBe(2);
        Rows(await GetAsync($"records/history?name={put.name}"))
            .Select(row => (Text(row, "writtenBy"), Text(row, "runId")))
            .ShouldBe([("counter", $"{run}"), ("ada", null)]);
        Text(await GetAsync($"records/value?name={put.name}"), "json").ShouldBe("9007199254740994");
        (await host.TextAsync($"records/value?name={put.name}", "operator,of:*")).Status.ShouldBe(403);
        (await host.TextAsync($"records/value?name={put.name}", "payload-reader,of:red")).Status.ShouldBe(404);
        Rows(await host.GetAsync("records", "viewer,of:red")).ShouldBeEmpty();
        var audit = (await GetAsync("audit")).GetRawText();
        audit.ShouldContain("payload.read");
        audit.ShouldNotContain("900719925474099");
        var bars = (await GetAsync($"runs/{run}/timeline")).GetProperty("lanes")[0].GetProperty("bars").EnumerateArray();
        bars.Select(bar => Text(bar, "kind")).Where(kind => kind != "queue").ShouldBe(["suspended", "work"]);
    }

    private Task<Guid> SubmitAsync(RunPlan plan, SubmitOptions? options = null) => host.Runs.SubmitAsync(plan, options, Stop);

    private Task<JsonElement> GetAsync(string path) => host.GetAsync(path, All);

    private Task<JsonElement> UntilAsync(string path, Func<JsonElement, bool> reached) => host.UntilAsync(path, reached, All);

    private async Task<IEnumerable<string>> WaitsAsync(Guid run) =>
        (await GetAsync($"runs/{run}/locks")).Deserialize<LockWaitList>(MonitorJson.Options)!.Rows.Select(LockLabels.Of);

    private async Task<(int Status, string Text)> PostAsync(string path, object body, string roles = All)
    {
        using var request = MonitorHost.Request(path, roles);
        (request.Method, request.Content) = (HttpMethod.Post, JsonContent.Create(body));
        request.Headers.Add("X-Coordination", "1");
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        using var response = await host.Http.SendAsync(request, Stop);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(Stop));
    }

    private static List<JsonElement> Rows(JsonElement page) => [.. page.GetProperty("rows").EnumerateArray()];

    private static string? Text(JsonElement value, string name) => value.GetProperty(name).GetString();

    private sealed class Counter : IAgent<Job, Job>
    {
        public Task<Job> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            var count = context.Record<long>("count/ü_1");
            count.Set(count.Value + 1);
            return Task.FromResult(input);
        }
    }
}

public sealed class When_runs_share_locks_on_SQLite() : When_runs_share_locks(postgres: false);

[Trait("needs", "servers")]
public sealed class When_runs_share_locks_on_PostgreSQL() : When_runs_share_locks(postgres: true);
