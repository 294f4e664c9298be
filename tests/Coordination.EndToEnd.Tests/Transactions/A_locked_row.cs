using System.Diagnostics;
using Coordination.Contracts;
using Coordination.EndToEnd.Tests.Budgets;
using Coordination.EndToEnd.Tests.Messages;
using Coordination.EndToEnd.Tests.Trees;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Transactions;

/// <summary>Each test keeps rows of some runs locked until the work of another run is done.</summary>
[Trait("needs", "servers"), Trait("kind", "counterexample")]
[Trait("tier", "wide")]
public sealed class A_locked_row
{
    // Shorter than the command timeout, which would end a stall.
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private readonly TaskCompletionSource proceed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("SELECT 1 FROM coordination.run FOR UPDATE")]
    [InlineData("SELECT coordination.message_send(run_id, 'second', 'chat', '1') IS NULL FROM coordination.run")]
    [InlineData("SELECT 1 FROM coordination.outbox WHERE token IS NOT NULL FOR UPDATE")]
    [InlineData("SELECT 1 FROM coordination.feed_step FOR UPDATE")]
    public async Task Delays_only_its_own_run(string locks)
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true);
        var gates = Enumerable
            .Range(0, 3)
            .Select(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
            .ToList();
        var blocked = await Task.WhenAll(gates.Select(gate => WorkingAsync(fleet, gate.Task)));
        await using var application = await LockAsync(fleet.Units, locks);
        gates[0].SetResult();
        await HeldCommits.MeetAsync(fleet.Units);
        gates.ForEach(gate => gate.TrySetResult());

        var watch = Stopwatch.StartNew();
        var unrelated = await fleet
            .SubmitAsync(
                (context, _) =>
                {
                    context.Publish("text");
                    return Task.FromResult("");
                }
            )
            .WaitAsync(Deadline, Token);
        (await fleet.Runs.WaitAsync(unrelated, Deadline, Token)).Status.ShouldBe("completed");
        TestContext.Current.TestOutputHelper!.WriteLine($"The unrelated run took {watch.ElapsedMilliseconds} ms.");

        await application.CommitAsync(Token);
        foreach (var run in blocked)
            (await fleet.OutputAsync(run)).ShouldBe("first");
    }

    [Fact]
    public async Task Does_not_hold_up_the_text_of_other_runs()
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true);
        var end = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<Guid> PublishAsync() =>
            fleet.SubmitAsync(
                async (context, token) =>
                {
                    context.Publish("before");
                    await proceed.Task.WaitAsync(token);
                    context.Publish("after");
                    return await end.Task.WaitAsync(token);
                }
            );
        const string Published = "feed_event WHERE run_id = @run AND text LIKE '%after'";
        var blocked = await PublishAsync();
        await fleet.UntilAsync("feed_step WHERE run_id = @run", blocked);
        await using var application = await LockAsync(fleet.Units, "SELECT 1 FROM coordination.feed_step FOR UPDATE");
        proceed.SetResult();
        await HeldCommits.MeetAsync(fleet.Units);

        try
        {
            await fleet.UntilAsync(Published, await PublishAsync()).WaitAsync(Deadline, Token);
            await application.CommitAsync(Token);
            await fleet.UntilAsync(Published, blocked);
        }
        finally
        {
            end.SetResult("");
        }

        await fleet.OutputAsync(blocked);
        (await fleet.CountAsync(Published, blocked)).ShouldBe(1);
    }

    [Fact]
    public async Task Delays_the_end_of_a_step_instead_of_dropping_its_text()
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true);
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                context.Publish("before ");
                await proceed.Task.WaitAsync(token);
                context.Publish("after");
                return "";
            }
        );
        await fleet.UntilAsync("feed_step WHERE run_id = @run", run);
        await using var application = await LockAsync(fleet.Units, "SELECT 1 FROM coordination.feed_step FOR UPDATE");
        proceed.SetResult();

        await Should.ThrowAsync<TimeoutException>(() => fleet.OutputAsync(run).WaitAsync(TimeSpan.FromSeconds(5), Token));
        await application.CommitAsync(Token);

        var feed = await fleet.Runs.WatchAsync(run, after: null, Token).ToListAsync(Token);
        feed.ShouldNotContain(item => item.Kind == FeedEventKind.Gap);
        string.Concat(feed.Select(item => item.Text)).ShouldBe("before after");
    }

    [Fact, Trait("req", "OBX-02")]
    public async Task Lets_the_rest_of_its_group_commit_and_is_written_once_when_it_is_free()
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true, start: false);
        await fleet.Units.ExecuteAsync(
            new Statement("CREATE TABLE coordination.counter AS SELECT generate_series(0, 39) AS id, 0 AS n"),
            Token
        );
        await using var application = await LockAsync(fleet.Units, "SELECT 1 FROM coordination.counter WHERE id % 4 = 0 FOR UPDATE");

        var commits = Enumerable.Range(0, 40).Select(RaiseAsync).ToList();

        await Task.WhenAll(commits.Where((_, id) => id % 4 != 0)).WaitAsync(Deadline, Token);
        commits.Count(commit => commit.IsCompleted).ShouldBe(30);
        await application.CommitAsync(Token);
        await Task.WhenAll(commits);
        (await fleet.CountAsync("counter WHERE n = 1", Guid.Empty)).ShouldBe(40);

        async Task RaiseAsync(int id)
        {
            await using var work = fleet.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid()));
            work.Execute(new Statement("UPDATE coordination.counter SET n = n + 1 WHERE id = @id", ("id", id, ColumnKind.Int32)));
            await work.CommitAsync(Token);
        }
    }

    [Fact]
    public async Task Does_not_stop_the_renewal_of_leases_or_the_cleaning_of_claims()
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true);
        await fleet.OutputAsync(await fleet.SubmitAsync((_, _) => Task.FromResult("")));
        var run = await WorkingAsync(fleet, proceed.Task);
        await using var application = await LockAsync(fleet.Units, "SELECT 1 FROM coordination.step_claim FOR UPDATE");
        proceed.SetResult();

        await fleet.Get<LeaseRenewer>().RenewAsync(Token).WaitAsync(Deadline, Token);
        await fleet.Get<ClaimStore>().CleanAsync(TimeSpan.Zero, 10, Token).WaitAsync(Deadline, Token);

        fleet.Get<LeaseRenewer>().Failing.ShouldBeNull();
        fleet.Get<RunningAttempts>().All.ShouldAllBe(attempt => attempt.Cause == StopCause.None);
        await application.CommitAsync(Token);
        await fleet.OutputAsync(run);
    }

    [Fact]
    public async Task Does_not_stop_the_settlement_of_other_runs()
    {
        await using var fleet = await Spenders.StartAsync(onServers: true);
        var units = fleet.Get<IUnitOfWorkFactory>();
        await fleet.RunAsync(Spenders.PlanOf(new Job()));
        await fleet.SettledAsync();
        await using var application = await LockAsync(units, "SELECT 1 FROM coordination.run_cost FOR UPDATE");
        await units.ExecuteAsync(new Statement("UPDATE coordination.spend SET settled = FALSE"), Token);

        await fleet.RunAsync(Spenders.PlanOf(new Job()));

        await fleet.UntilAsync("SELECT count(*) = 1 FROM spend WHERE settled").WaitAsync(Deadline, Token);
        await application.CommitAsync(Token);
        await fleet.SettledAsync();
    }

    [Fact]
    public async Task Does_not_keep_a_budget_from_waking_other_steps()
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true);
        var blocked = await SuspendedAsync(fleet);
        await using var application = await LockAsync(fleet.Units, "SELECT 1 FROM coordination.step_claim FOR UPDATE");
        var other = await SuspendedAsync(fleet);
        const string Woken = "step_claim WHERE run_id = @run AND wakes > 0";

        await fleet.Units.ExecuteAsync(
            new Statement(
                "INSERT INTO coordination.budget_wait SELECT run_id, 'one', 'removed', 1, 'listener', NULL, now() FROM coordination.run"
            ),
            Token
        );

        await fleet.UntilAsync(Woken, other).WaitAsync(Deadline, Token);
        await application.CommitAsync(Token);
        await fleet.UntilAsync(Woken, blocked);
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task Does_not_make_a_worker_forget_a_paused_step()
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true);
        var run = await SuspendedAsync(fleet);
        await fleet.ChangeAsync("step_claim SET held = TRUE, held_places = 'ended'", run);
        var paused = new PausedSteps(fleet.Get<ClaimStore>(), fleet.Get<KnownStops>());
        await using (await LockAsync(fleet.Units, "SELECT 1 FROM coordination.step_claim FOR UPDATE"))
            await paused.ReleaseAsync(Token);

        for (var poll = 0; poll < 30; poll++)
            await paused.ReleaseAsync(Token);

        (await fleet.CountAsync("step_claim WHERE run_id = @run AND held", run)).ShouldBe(0);
    }

    [Fact]
    public async Task Does_not_hold_up_the_commands_of_other_runs_to_external_workers()
    {
        await using var fleet = await Listeners.CreateAsync(onServers: true);
        var window = fleet.Get<Sagas.Claims.CommandWindow>();
        var run = await SuspendedAsync(fleet);
        await using var application = await LockAsync(fleet.Units, "SELECT 1 FROM coordination.run FOR UPDATE");
        var blocked = DispatchAsync(run);
        await HeldCommits.MeetAsync(fleet.Units);

        await DispatchAsync(Guid.NewGuid()).WaitAsync(Deadline, Token);

        await application.CommitAsync(Token);
        await blocked;

        async Task DispatchAsync(Guid id)
        {
            var command = LockWake.Of(fleet.Get<EnvelopeFactory>(), run, Envelope.DefaultTenant);
            var attempt = new AttemptKey(id, "two", 1, Compensating: false, "external", Envelope.DefaultTenant);
            await using var work = fleet.Units.Create();
            await window.SendAsync(work, command, attempt, new Lane(2, attempt.Tenant, ""), Listeners.Long, Listeners.Long, Token);
            work.Execute(new Statement("UPDATE coordination.run SET version = version WHERE run_id = @run", ("run", id, ColumnKind.Uuid)));
            await work.CommitAsync(Token);
        }
    }

    private static async Task<IUnitOfWork> LockAsync(IUnitOfWorkFactory units, string query)
    {
        var work = units.Create(alone: true);
        (await work.QueryAsync(new Statement(query), _ => 1, Token)).ShouldNotBeEmpty();
        return work;
    }

    private static async Task<Guid> SuspendedAsync(Listeners fleet)
    {
        var run = await fleet.SubmitAsync(Listeners.ListenAsync);
        await fleet.WaitsAsync(run);
        return run;
    }

    /// <summary>Starts a run whose step has waited for a message, has published text, and works until the gate opens.</summary>
    private static async Task<Guid> WorkingAsync(Listeners fleet, Task gate)
    {
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                var message = await context.ReceiveAsync<string>("chat", Listeners.Long, token);
                context.Publish("working");
                await gate.WaitAsync(token);
                return message!.Payload;
            }
        );
        await fleet.WaitsAsync(run);
        await fleet.SendAsync(run, "first");
        await fleet.UntilAsync("feed_event WHERE run_id = @run AND text = 'working'", run);
        return run;
    }
}
