using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Host.Tests.Submissions;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class Concurrency_limits_in_a_file(AdmissionSite.InFile site)
    : ConcurrencyContract(site),
        IClassFixture<AdmissionSite.InFile>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class Concurrency_limits_on_servers(AdmissionSite.OnServers site)
    : ConcurrencyContract(site),
        IClassFixture<AdmissionSite.OnServers>
{
    [Fact]
    public async Task A_run_that_no_limit_covers_executes_no_statement_for_queues()
    {
        await LimitAsync(AdmissionScope.Key, "counted/default/limited", atOnce: 1);

        var (free, limited) = (await StatementsAsync("free"), await StatementsAsync("limited"));

        free.ShouldBeEmpty();
        limited.ShouldNotBeEmpty();
    }

    /// <summary>Returns what names a table, a lock or a function of admission, except the periodic reads of the limits and of the first waiters.</summary>
    private async Task<List<string>> StatementsAsync(string key)
    {
        var (texts, database) = (new ConcurrentQueue<string>(), new Npgsql.NpgsqlConnectionStringBuilder(Site.Database).Database);
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
                texts.Enqueue(Equals(span.GetTagItem("db.namespace"), database) ? $"{span.GetTagItem("db.query.text")}" : ""),
        };
        ActivitySource.AddActivityListener(listener);
        await CompleteAsync(await Runs.SubmitAsync(PlanOf("counted"), new() { FairnessKey = key }, Token));
        string[] marks = ["admission_queue", "admission_take", "admission_slot", "'queue '"];
        return
        [
            .. texts.Where(text =>
                !text.StartsWith("WITH RECURSIVE queue", StringComparison.Ordinal)
                && marks.Any(mark => text.Contains(mark, StringComparison.Ordinal))
            ),
        ];
    }
}

/// <summary>On servers, two hosts share the runs.</summary>
[Trait("req", "BKP-02")]
public abstract class ConcurrencyContract(AdmissionSite site)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected AdmissionSite Site => site;

    protected RunClient Runs => site.Get<RunClient>();

    [Fact]
    public async Task Of_many_simultaneous_runs_with_locks_exactly_the_limit_overlaps()
    {
        await LimitAsync(AdmissionScope.Key, "burst/*", atOnce: 3);
        var options = new SubmitOptions { FairnessKey = "acme" };
        var plain = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Runs.SubmitAsync(PlanOf("burst"), options, Token)));
        await Eventually.Until(() => site.Calls.Count(call => plain.Contains(call.Run)) >= 3, MaxWait, "three first calls", Token);
        var locking = Enumerable.Range(0, 20).Select(_ => Runs.SubmitAsync(PlanOf("burst").Locks("shared"), options, Token));
        Guid[] runs = [.. plain, .. await Task.WhenAll(locking)];
        await Eventually.Until(async () => (await QueuedAsync()).Intersect(runs).Count() == 37, MaxWait, "37 queued runs", Token);

        await CompleteAsync(runs);

        var (overlap, most) = (0, 0);
        foreach (var call in site.Calls.Where(call => runs.Contains(call.Run)))
            most = Math.Max(most, overlap += call.IsFirst ? 1 : -1);
        most.ShouldBe(3);
        (await site.Get<IUnitOfWorkFactory>().QueryAsync($"SELECT 1 FROM coordination.admission_queue", _ => 1, Token)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_run_takes_the_place_of_its_key_and_then_those_of_its_tenant_and_its_workflow()
    {
        await Task.WhenAll(
            LimitAsync(AdmissionScope.Key, "nested/*", atOnce: 1),
            LimitAsync(AdmissionScope.Tenant, "shop-*", atOnce: 2),
            LimitAsync(AdmissionScope.Workflow, "nested", atOnce: 3)
        );
        var first = await StartedAsync("nested", "a", "shop-1");
        var ofSameKey = await WaitingAsync("nested", "a", "shop-1", "key:nested/*");
        var second = await StartedAsync("nested", "b", "shop-1");
        var ofSameTenant = await WaitingAsync("other", "c", "shop-1", "tenant:shop-*");
        var third = await StartedAsync("nested", "a", "shop-2");
        var ofSameWorkflow = await WaitingAsync("nested", "b", "shop-2", "workflow:nested");

        (await TypeAsync("runs", "show", $"{ofSameWorkflow}")).Out.ShouldSatisfyAllConditions(
            shown => shown.ShouldContain($"place of     run {third}"),
            shown => shown.ShouldNotContain($"{first}")
        );
        await CompleteAsync(first);

        await UntilStartedAsync(ofSameTenant, ofSameWorkflow);
        await UntilWaitsAsync(ofSameKey, "tenant:shop-*");
        await CompleteAsync(second, third, ofSameKey, ofSameTenant, ofSameWorkflow);
    }

    [Fact]
    public async Task An_operator_bounds_a_queue_and_sees_who_holds_it_up()
    {
        const string Key = "O'Neil \"& sons\"/*";
        (await TypeAsync("admission", "set", "key", "import/*", "--at-once", "1")).Error.ShouldContain("lower number of unfinished runs");
        var set = await TypeAsync("admission", "set", "key", "import/default/O'Neil \"& sons\"/%2A", "--runs", "2");
        set.ExitCode.ShouldBe(ExitCode.Ok);
        var running = await StartedAsync("import", Key);
        var waiting = await WaitingAsync("import", Key, tenant: null, "key:import/*");

        var refusal = await Should.ThrowAsync<AdmissionException>(Runs.SubmitAsync(PlanOf("import"), new() { FairnessKey = Key }, Token));

        refusal.Cause.ShouldBe(AdmissionRefusal.KeyRuns);
        await CompleteAsync(await StartedAsync("import", "O'Neil \"& sons\"/x"), await StartedAsync("chat", Key));
        var name = "key:import/default/O'Neil \"& sons\"/%2A";
        (await TypeAsync("runs", "show", $"{waiting}")).Out.ShouldSatisfyAllConditions(
            shown => shown.ShouldContain("pending (concurrency-limit)"),
            shown => shown.ShouldContain($"for {name}, behind 1 running and 0 waiting"),
            shown => shown.ShouldContain($"place of     run {running}")
        );
        (await TypeAsync("admission", "list")).Out.ShouldSatisfyAllConditions(
            listed => listed.ShouldContain($"key:import/*\t{name}\t1\t1\t{running}"),
            listed => listed.ShouldContain($"{name}\t{name}\tdefault")
        );
        (await TypeAsync("audit", "list")).Out.ShouldContain("1 run(s) at once");
        await CompleteAsync(running, waiting);
    }

    [Fact]
    public async Task A_detached_run_is_counted_and_queued_under_the_key_of_its_origin()
    {
        var limits = site.Get<AdmissionClient>();
        await Task.WhenAll(
            limits.SetAsync(AdmissionScope.Key, "detached/default/acme", new AdmissionLimits { AtOnce = 1, Runs = 2 }, "ana", Token),
            limits.SetAsync(AdmissionScope.Key, "detached/default/", "ana", runs: 0, cancellationToken: Token)
        );
        var (running, detached, options) = (
            await StartedAsync("detached", "acme"),
            Guid.CreateVersion7(),
            new SubmitOptions { FairnessKey = "acme" }
        );

        await CompleteAsync(
            await Runs.SubmitAsync(Plan.Named("origin").Step("one", "work", new AdmissionSite.Job(Detached: detached)), options, Token)
        );

        await UntilWaitsAsync(detached, "key:detached/default/acme");
        await Should.ThrowAsync<AdmissionException>(Runs.SubmitAsync(PlanOf("detached"), options, Token));
        await CompleteAsync(running, detached);
    }

    [Fact]
    public async Task A_continuation_that_needs_its_locks_is_refused_instead_of_queued()
    {
        await LimitAsync(AdmissionScope.Key, "locked/*", atOnce: 1);
        var plan = Plan.Named("locked").Step("one", "work", new AdmissionSite.Job(Fails: true)).Locks("account");
        var failed = await Runs.SubmitAsync(plan, new() { FairnessKey = "acme" }, Token);
        site.Gate(failed).SetResult();
        (await Runs.WaitAsync(failed, MaxWait, Token)).Status.ShouldBe("failed");
        var running = await StartedAsync("locked", "acme");

        var refused = await Runs.WaitAsync(await Runs.ContinueAsync(failed, "ana", Token), MaxWait, Token);

        (refused.Status, refused.Reason).ShouldBe(("rejected", ReasonCode.AdmissionDenied));
        $"{refused.Problems}".ShouldContain("key:locked/* is full");
        await CompleteAsync(running);
    }

    [Fact]
    public async Task No_limit_is_set_while_a_host_of_an_earlier_release_would_ignore_it()
    {
        var units = site.Get<IUnitOfWorkFactory>();
        await units.ExecuteAsync(
            $"INSERT INTO coordination.monitor_turn (name, owner, until_at) VALUES ('host old 0.6', 'old', {HostHeartbeats.Lease:fromNow})",
            Token
        );
        try
        {
            var typed = await TypeAsync("admission", "set", "tenant", "late", "--at-once", "1");
            var thrown = await Should.ThrowAsync<InvalidOperationException>(LimitAsync(AdmissionScope.Key, "late/*", atOnce: 1));

            typed.ExitCode.ShouldNotBe(ExitCode.Ok);
            typed.Error.ShouldContain("Host 'old'");
            thrown.Message.ShouldContain("Host 'old'");
            (await TypeAsync("admission", "list")).Out.ShouldNotContain("late");
        }
        finally
        {
            await units.ExecuteAsync($"DELETE FROM coordination.monitor_turn WHERE owner = 'old'", Token);
        }
    }

    protected static PlanBuilder PlanOf(string name) => Plan.Named(name).Step("one", "work", new AdmissionSite.Job());

    protected Task LimitAsync(AdmissionScope scope, string name, int atOnce) =>
        site.Get<AdmissionClient>().SetAsync(scope, name, new AdmissionLimits { AtOnce = atOnce }, "ana", Token);

    protected async Task CompleteAsync(params Guid[] runs)
    {
        foreach (var run in runs)
            site.Gate(run).TrySetResult();
        foreach (var run in runs)
            (await Runs.WaitAsync(run, MaxWait, Token)).Status.ShouldBe("completed");
    }

    private async Task<Guid> StartedAsync(string name, string key, string? tenant = null)
    {
        var run = await Runs.SubmitAsync(PlanOf(name), new() { FairnessKey = key, Tenant = tenant }, Token);
        await UntilStartedAsync(run);
        return run;
    }

    private async Task<Guid> WaitingAsync(string name, string key, string? tenant, string limit)
    {
        var run = await Runs.SubmitAsync(PlanOf(name), new() { FairnessKey = key, Tenant = tenant }, Token);
        await UntilWaitsAsync(run, limit);
        return run;
    }

    private Task UntilStartedAsync(params Guid[] runs) =>
        Eventually.Until(() => runs.All(run => site.Calls.Contains((run, true))), MaxWait, "the first call", Token);

    private Task UntilWaitsAsync(Guid run, string limit) =>
        Eventually.Until(
            async () =>
                await new TreeWaits(site.Get<IUnitOfWorkFactory>()).OfAsync(run, Token) is [var wait]
                && wait.Text == $"a place under the concurrency limit {limit}",
            MaxWait,
            $"a wait under {limit}",
            Token
        );

    private Task<IReadOnlyList<Guid>> QueuedAsync() =>
        site.Get<IUnitOfWorkFactory>()
            .QueryAsync(
                $"SELECT run_id FROM coordination.coord_v1_waits WHERE reason = 'concurrency-limit'",
                row => row.Id("run_id"),
                Token
            );

    private Task<Typed> TypeAsync(params string[] words) => Typed.RunAsync([.. words, "--database", site.Database]);
}
