using System.Diagnostics.Metrics;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Host.Tests.Submissions;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class Admission_in_a_file(AdmissionSite.InFile site) : AdmissionContract(site), IClassFixture<AdmissionSite.InFile>
{
    [Fact]
    public async Task A_step_whose_detached_run_is_refused_waits_without_using_an_attempt_and_submits_it_later()
    {
        var (blocker, detached) = (await Runs.SubmitAsync(PlanOf("work"), new() { Requester = "one-step" }, Token), Guid.CreateVersion7());
        var run = await Runs.SubmitAsync(PlanOf("work", new(Detached: detached)), new() { Requester = "ana" }, Token);

        Site.Gate(run).SetResult();
        await Site.Retried.Task.WaitAsync(MaxWait, Token);

        (await Runs.GetAsync(detached, Token)).ShouldBeNull();
        await CompleteAsync(blocker);
        await CompleteAsync(detached, run);
        Persistence.Sql attempt = $"SELECT attempt FROM coordination.coord_v1_steps WHERE run_id = {run}";
        (await Site.Get<IUnitOfWorkFactory>().QueryAsync(attempt, row => row.Int("attempt"), Token)).ShouldBe([1]);
    }
}

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class Admission_on_servers(AdmissionSite.OnServers site) : AdmissionContract(site), IClassFixture<AdmissionSite.OnServers>;

[Trait("req", "BKP-02")]
public abstract class AdmissionContract(AdmissionSite site)
{
    protected static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected AdmissionSite Site => site;

    protected RunClient Runs => site.Get<RunClient>();

    [Fact]
    public async Task Of_ten_times_the_limit_exactly_the_limit_is_accepted_and_completes()
    {
        var refusals = 0L;
        using var listener = new MeterListener { InstrumentPublished = (instrument, self) => self.EnableMeasurementEvents(instrument) };
        listener.SetMeasurementEventCallback<long>(
            (_, count, tags, _) => Interlocked.Add(ref refusals, tags is [{ Key: "limit", Value: "agent:flood" }, ..] ? count : 0)
        );
        listener.Start();
        var ids = Enumerable.Range(0, 100).Select(_ => Guid.CreateVersion7()).ToList();
        var clients = Enumerable.Range(0, 4).Select(_ => site.NewClient()).ToList();

        var outcomes = await Task.WhenAll(
            ids.Select((id, i) => TryAsync(clients[i % 4].SubmitAsync(PlanOf("flood"), new() { RunId = id }, Token)))
        );

        var accepted = ids.Where((_, i) => outcomes[i] is null).ToList();
        accepted.Count.ShouldBe(10);
        outcomes.OfType<AdmissionRefusal>().ShouldAllBe(cause => cause == AdmissionRefusal.AgentRuns);
        (await site.Get<IUnitOfWorkFactory>().QueryAsync(RecentRefusals.Query, RecentRefusals.Read, Token))
            .Select(refused => refused.Item().Title)
            .ShouldContain("The limit agent:flood refuses submissions");
        // The same test on the other database may run meanwhile.
        Interlocked.Read(ref refusals).ShouldBeGreaterThanOrEqualTo(90);
        await Runs.SubmitAsync(PlanOf("flood"), new() { RunId = accepted[0] }, Token);
        await CompleteAsync([.. accepted]);
        await CompleteAsync(await Runs.SubmitAsync(PlanOf("flood"), new() { RunId = ids.Except(accepted).First() }, Token));
    }

    [Fact]
    public async Task An_operator_sees_which_callers_use_up_a_limit()
    {
        var (spender, filler) = (
            new SubmitOptions { Requester = "http:spender" },
            new SubmitOptions { Tenant = "red", Requester = "one-filler" }
        );
        await CompleteAsync(await Runs.SubmitAsync(PlanOf("work", new(Usd: 100)), spender, Token));
        await site.Get<SpendSettler>().SettleAsync(Token);
        Guid[] runs = [await Runs.SubmitAsync(PlanOf("flood"), filler, Token), await Runs.SubmitAsync(PlanOf("flood"), spender, Token)];
        foreach (var run in runs)
            await Eventually.Until(async () => await Runs.GetAsync(run, Token) is not null, MaxWait, "the run", Token);

        var limits = await site.Get<AdmissionClient>().ListAsync(Token);
        var callers = await new AdmissionCallers(new Serving.ViewQueries(site.Get<IUnitOfWorkFactory>()), limits).ReadAsync(Token);
        await CompleteAsync(runs);

        callers.ShouldContain(new AdmissionCaller("caller:one-*", "caller:one-filler", "red", "one-filler", 1, null, IsFull: true));
        callers.ShouldContain(new AdmissionCaller("agent:flood", "agent:flood", "red", "one-filler", 1, null, IsFull: false));
        callers.ShouldContain(
            new AdmissionCaller("api-default:caller", "caller:http:spender", "default", "http:spender", null, 100, IsFull: true)
        );
    }

    [Fact]
    public async Task Submissions_count_while_no_host_and_no_worker_runs()
    {
        await using AdmissionSite stopped = site is AdmissionSite.InFile ? new AdmissionSite.InFile() : new AdmissionSite.OnServers();
        await stopped.InstallAsync();
        var (ids, runs) = (Enumerable.Range(0, 100).Select(_ => Guid.CreateVersion7()).ToList(), stopped.Get<RunClient>());

        var outcomes = await Task.WhenAll(ids.Select(id => TryAsync(runs.SubmitAsync(PlanOf("flood"), new() { RunId = id }, Token))));

        var accepted = ids.Where((_, i) => outcomes[i] is null).ToList();
        accepted.Count.ShouldBe(10);
        await runs.SubmitAsync(PlanOf("flood"), new() { RunId = accepted[0] }, Token);
        accepted.ForEach(id => stopped.Gate(id).SetResult());
        await stopped.StartAsync();
        foreach (var id in accepted)
            (await runs.WaitAsync(id, MaxWait, Token)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task The_host_rejects_the_excess_of_submitters_that_check_nothing()
    {
        var ids = Enumerable.Range(0, 30).Select(_ => Guid.CreateVersion7()).ToList();
        await using var work = site.Get<IUnitOfWorkFactory>().Create();
        foreach (var id in ids)
            work.Send(
                TeamInstallation.Message(
                    Wire.RunsEndpoint,
                    new SubmitRun
                    {
                        RunId = id,
                        Plan = PlanOf("work"),
                        Requester = "three-raw",
                    },
                    id
                )
            );
        await work.CommitAsync(Token);

        RunInfo?[] runs = [];
        await Eventually.Until(
            async () => (runs = await Task.WhenAll(ids.Select(id => Runs.GetAsync(id, Token)))).All(run => run is not null),
            MaxWait,
            "all verdicts",
            Token
        );

        runs.Count(run => run!.Reason == ReasonCode.QueueFull).ShouldBe(27);
        await CompleteAsync([.. runs.Where(run => !run!.IsTerminal).Select(run => run!.RunId)]);
    }

    [Fact]
    public async Task Queued_turns_count_and_a_refused_message_can_be_sent_again()
    {
        var (chat, options) = (Runs.Conversation(AdmissionSite.Work, "chat"), new SubmitOptions { Requester = "three-chat" });
        List<Guid> turns = [];
        foreach (var id in (string[])["1", "2", "3"])
            turns.Add((await chat.SendAsync(new(), id, options, Token)).RunId);

        (await TryAsync(chat.SendAsync(new(), "4", options, Token))).ShouldBe(AdmissionRefusal.CallerRuns);

        (await chat.SendAsync(new(), "3", options, Token)).RunId.ShouldBe(turns[2]);
        (await chat.GetTurnsAsync(cancellationToken: Token)).Count.ShouldBe(3);
        await CompleteAsync([.. turns]);
        await CompleteAsync((await chat.SendAsync(new(), "4", options, Token)).RunId);
    }

    [Fact]
    public async Task A_full_limit_refuses_no_child_run_no_join_and_no_other_caller()
    {
        var options = new SubmitOptions { Requester = "one-a", BusinessScope = "ticket" };
        var parent = await Runs.SubmitAsync(PlanOf("single", new(HasChild: true)), options, Token);
        await Eventually.Until(async () => await Runs.GetAsync(parent, Token) is not null, MaxWait, "the run", Token);

        await Runs.SubmitAsync(PlanOf("single"), options, Token);
        (await TryAsync(Runs.SubmitAsync(PlanOf("work"), new() { Requester = "one-a" }, Token))).ShouldBe(AdmissionRefusal.CallerRuns);
        (await TryAsync(Runs.SubmitAsync(PlanOf("single"), new() { Requester = "one-b" }, Token))).ShouldBe(AdmissionRefusal.AgentRuns);

        await CompleteAsync(parent, await Runs.SubmitAsync(PlanOf("work"), new() { Requester = "one-b" }, Token));
    }

    [Fact]
    public async Task A_transaction_holds_its_slot_before_a_host_sees_it_and_survives_a_refusal()
    {
        var options = new SubmitOptions { Requester = "one-transaction" };
        await using var connection = site.Connect();
        await connection.OpenAsync(Token);
        await using (var undone = await connection.BeginTransactionAsync(Token))
            await Runs.SubmitInTransactionAsync(undone, PlanOf("work"), options, Token);
        await using var transaction = await connection.BeginTransactionAsync(Token);

        var run = await Runs.SubmitInTransactionAsync(transaction, PlanOf("work"), options, Token);
        (await TryAsync(Runs.SubmitInTransactionAsync(transaction, PlanOf("work"), options, Token))).ShouldBe(AdmissionRefusal.CallerRuns);
        (
            await TryAsync(Runs.Conversation(AdmissionSite.Work, "order").SendInTransactionAsync(transaction, new(), "1", options, Token))
        ).ShouldBe(AdmissionRefusal.CallerRuns);
        await transaction.CommitAsync(Token);

        await CompleteAsync(run);
    }

    [Fact]
    public async Task A_caller_that_has_spent_the_default_amount_of_the_API_waits_for_the_next_day()
    {
        var options = new SubmitOptions
        {
            Requester = "spender",
            IdempotencyKey = "first",
            HasDefaultLimits = true,
        };
        await CompleteAsync(await Runs.SubmitAsync(PlanOf("work", new(Usd: 100)), options, Token));
        await site.Get<SpendSettler>().SettleAsync(Token);

        var refusal = await Should.ThrowAsync<AdmissionException>(
            Runs.SubmitAsync(PlanOf("work"), options with { IdempotencyKey = "second" }, Token)
        );

        refusal.Cause.ShouldBe(AdmissionRefusal.CallerSpending);
        refusal.RetryAfter.ShouldBe(TimeSpan.FromDays(1) - TimeProvider.System.GetUtcNow().TimeOfDay, TimeSpan.FromMinutes(1));
        await Runs.SubmitAsync(PlanOf("work", new(Usd: 100)), options, Token);
        await CompleteAsync(await Runs.SubmitAsync(PlanOf("work"), new() { Requester = "spender" }, Token));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_erasure_does_not_reset_what_a_caller_has_spent_today(bool isSettled)
    {
        var options = new SubmitOptions
        {
            Requester = $"erased-{isSettled}",
            Labels = [new("erasure", $"{isSettled}")],
            HasDefaultLimits = true,
        };
        await CompleteAsync(await Runs.SubmitAsync(PlanOf("work", new(Usd: 100)), options, Token));
        await (isSettled ? site.Get<SpendSettler>().SettleAsync(Token) : Task.CompletedTask);

        var result = await site.Get<ErasureClient>().EraseLabelAsync("erasure", $"{isSettled}", cancellationToken: Token);
        await site.Get<SpendSettler>().SettleAsync(Token);

        (result.Runs, result.IsComplete).ShouldBe((1, true));
        (await TryAsync(Runs.SubmitAsync(PlanOf("work"), options, Token))).ShouldBe(AdmissionRefusal.CallerSpending);

        await CompleteAsync(await Runs.SubmitAsync(PlanOf("work", new(Usd: 100)), new() { Requester = options.Requester }, Token));
        await site.Get<SpendSettler>().SettleAsync(Token);
        AdmissionLimit limit = new($"caller:{options.Requester}", MaxRuns: null, Money.Micro(150m));
        var callers = await new AdmissionCallers(new Serving.ViewQueries(site.Get<IUnitOfWorkFactory>()), [limit]).ReadAsync(Token);
        callers.Where(caller => caller.Limit == limit.Id).Select(caller => (caller.UsdToday, caller.IsFull)).ShouldBe([(200m, true)]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_rejected_message_can_be_sent_again_under_its_id_only_with_the_new_defaults(bool isNew)
    {
        var runs = new RunClient(site.Get<IUnitOfWorkFactory>(), site.Get<EnvelopeFactory>(), TimeProvider.System)
        {
            ReusesRejectedIds = isNew,
        };
        var (key, job) = ($"redelivered-{isNew}", new AdmissionSite.Job());
        var tooLong = runs.Conversation(AdmissionSite.Work, key, plan: plan => plan.Within(TimeSpan.FromDays(20)));
        var first = await tooLong.SendAsync(job, "m1", cancellationToken: Token);
        (await runs.WaitAsync(first.RunId, MaxWait, Token)).Status.ShouldBe("rejected");
        var conversation = runs.Conversation(AdmissionSite.Work, key);

        var second = await conversation.SendAsync(job, "m1", cancellationToken: Token);
        site.Gate(second.RunId).SetResult();

        second.RunId.ShouldBe(first.RunId);
        (await runs.WaitAsync(second.RunId, MaxWait, Token)).Status.ShouldBe(isNew ? "completed" : "rejected");
        (await conversation.GetTurnsAsync(cancellationToken: Token))
            .Select(turn => turn.Status)
            .ShouldBe(isNew ? [TurnStatus.Rejected, TurnStatus.Completed] : [TurnStatus.Rejected]);
    }

    [Fact]
    public async Task An_occurrence_of_a_schedule_waits_for_room()
    {
        var options = new SubmitOptions { Requester = "ana" };
        var blocker = await Runs.SubmitAsync(PlanOf("single"), options, Token);
        var schedules = site.Get<ScheduleClient>();
        await schedules.PutAsync("nightly", PlanOf("single"), new() { Cron = "0 3 * * *" }, Token);

        var occurrence = await schedules.RunNowAsync("nightly", cancellationToken: Token);
        await Eventually.Until(async () => await Runs.GetAsync(occurrence, Token) is not null, MaxWait, "the occurrence", Token);
        await schedules.DeleteAsync("nightly", cancellationToken: Token);

        await CompleteAsync(blocker, occurrence);
    }

    [Fact]
    public async Task A_rejected_or_lost_submission_frees_its_slot_and_an_old_run_keeps_it()
    {
        var (options, units) = (new SubmitOptions { Requester = "one-lost" }, site.Get<IUnitOfWorkFactory>());
        var tooLong = Enumerable
            .Range(0, 101)
            .Aggregate(Plan.Named("long"), (plan, i) => plan.Step($"s{i}", "work", new AdmissionSite.Job()));
        (await Runs.WaitAsync(await Runs.SubmitAsync(tooLong, options, Token), MaxWait, Token)).Status.ShouldBe("rejected");
        var run = await Runs.SubmitAsync(PlanOf("work"), options, Token);
        await Eventually.Until(async () => await Runs.GetAsync(run, Token) is not null, MaxWait, "the run", Token);

        await units.ExecuteAsync($"UPDATE coordination.admission_slot SET at = {TimeSpan.FromHours(-2):fromNow}", Token);
        await site.Get<RunRetention>().SweepAsync(Token);
        (await TryAsync(Runs.SubmitAsync(PlanOf("work"), options, Token))).ShouldBe(AdmissionRefusal.CallerRuns);
        await units.ExecuteAsync($"UPDATE coordination.admission_slot SET run_id = {Guid.NewGuid()} WHERE run_id = {run}", Token);
        await site.Get<RunRetention>().SweepAsync(Token);

        await CompleteAsync(run, await Runs.SubmitAsync(PlanOf("work"), options, Token));
    }

    protected static PlanBuilder PlanOf(string agent, AdmissionSite.Job? job = null) => Plan.Named("job").Step("one", agent, job ?? new());

    private static async Task<AdmissionRefusal?> TryAsync(Task submission)
    {
        try
        {
            await submission;
            return null;
        }
        catch (AdmissionException refusal)
        {
            return refusal.Cause;
        }
    }

    protected async Task CompleteAsync(params Guid[] runs)
    {
        foreach (var run in runs)
            site.Gate(run).TrySetResult();
        foreach (var run in runs)
            (await Runs.WaitAsync(run, MaxWait, Token)).Status.ShouldBe("completed");
    }
}
