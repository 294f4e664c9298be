using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>Somebody stops work and lets it go on, on a real broker and database.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-06")]
[Trait("tier", "wide")]
public sealed class Work_that_is_stopped
{
    public sealed record Job(int Number);

    /// <summary>What the agents call: counts, and may keep a call waiting.</summary>
    private sealed class Target
    {
        private int calls;

        public ConcurrentDictionary<int, int> Made { get; } = new();

        public TaskCompletionSource Open { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Calls => Volatile.Read(ref calls);

        public async Task<int> CallAsync(int number, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref calls);
            await Open.Task.WaitAsync(cancellationToken);
            return Made.AddOrUpdate(number, 1, (_, before) => before + 1);
        }
    }

    private sealed class Payer(Target target) : IAgent<Job, Job>
    {
        private static readonly EffectTool Pay = new("pay", EffectClass.Keyed);

        /// <summary>How long its calls take says nothing about the others.</summary>
        private static readonly EffectTool PaySlowly = new("pay-slowly", EffectClass.Keyed);

        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            try
            {
                await context.Effect(job.Number < 0 ? PaySlowly : Pay, job, (_, token) => target.CallAsync(job.Number, token));
            }
            catch (Exception error) when (error is not EffectFailure)
            {
                // Nothing that an agent does hides that it is stopped.
            }
            return job;
        }
    }

    private static RunPlan Pay(int number, TimeSpan? deadline = null)
    {
        var plan = Plan.Named("pay").Step("pay", "payer", new Job(number)).Build();
        return deadline is { } time ? plan with { DeadlineMs = (long)time.TotalMilliseconds } : plan;
    }

    private static async Task<(Fleet Fleet, Target Target, StopClient Stops)> FleetAsync(int workers = 1)
    {
        var target = new Target();
        var fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        for (var i = 0; i < workers; i++)
            await fleet.WorkAsync(services => services.AddSingleton(target).AddAgent<Payer>("payer"), "payer");
        return (fleet, target, new StopClient(fleet.Units, TimeProvider.System));
    }

    [Fact]
    public async Task Calls_nothing_any_more_when_the_stop_is_answered_and_goes_on_once_when_it_is_over()
    {
        var ct = TestContext.Current.CancellationToken;
        var (fleet, target, stops) = await FleetAsync(workers: 2);
        await using var _ = fleet;
        List<Guid> runs = [await fleet.SubmitAsync(Pay(0))];
        await Eventually.Until(() => target.Calls == 1, Fleet.Soon, "the first call", ct);

        var stop = await stops.StopAsync(StopTarget.Everything, "ann", "the target is wrong", cancellationToken: ct);
        stop.Calls.Select(call => (call.RunId, call.StepId, call.Tool)).ShouldBe([(runs[0], "pay", "pay@1")]);
        for (var number = 1; number <= 20; number++)
            runs.Add(await fleet.SubmitAsync(Pay(number)));
        target.Open.SetResult();

        (await fleet.Runs.WaitAsync(runs[0], Fleet.Soon, ct)).Status.ShouldBe("completed");
        await fleet.UntilAsync(
            20,
            "coord_v1_steps",
            "status = 'dispatched' AND note = 'waits for the end of a stop by ann: the target is wrong'"
        );
        target.Made.Keys.ShouldBe([0]);
        (await stops.ListAsync(cancellationToken: ct)).Single().Covers.ShouldBe("everything");

        (await stops.ResumeAsync(stop.Stop.Id, "ann", ct)).ShouldBeTrue();

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        target.Made.Count.ShouldBe(21);
        target.Made.Values.ShouldAllBe(made => made == 1);
        (await fleet.CountAsync("coord_v1_steps", "attempt > 1")).ShouldBe(0, "A stop uses up no attempt.");
    }

    [Fact]
    public async Task Commits_no_intent_after_the_answer_however_many_workers_are_at_it()
    {
        var ct = TestContext.Current.CancellationToken;
        var (fleet, target, stops) = await FleetAsync(workers: 4);
        await using var _ = fleet;
        target.Open.SetResult();
        var runs = new List<Guid>();
        for (var number = 0; number < 150; number++)
            runs.Add(await fleet.SubmitAsync(Pay(number)));
        await Eventually.Until(() => target.Calls > 20, Fleet.Soon, "the load to be under way", ct);

        var stop = await stops.StopAsync(StopTarget.Agent("payer"), "ann", cancellationToken: ct);
        var intents = await fleet.CountAsync("coord_v1_journal", "kind = 'intent'");
        var calls = target.Calls;
        stop.Calls.Count.ShouldBeLessThanOrEqualTo(32, "No more than there are places.");
        await fleet.UntilAsync(
            150 - target.Made.Count,
            "coord_v1_steps",
            "status = 'dispatched' AND note LIKE 'waits for the end of a stop%'"
        );

        (await fleet.CountAsync("coord_v1_journal", "kind = 'intent'")).ShouldBe(intents);
        (await fleet.CountAsync("step_claim", "state = 'open' AND epoch > 1")).ShouldBe(0, "Whoever is held has not lost its claim.");
        target.Calls.ShouldBeLessThanOrEqualTo(calls + stop.Calls.Count, "Only calls of the list reach the target.");
        await stops.ResumeAsync(stop.Stop.Id, "ann", ct);

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        (target.Made.Count, target.Calls).ShouldBe((150, 150));
    }

    [Fact]
    public async Task No_run_expires_while_it_stands_still_not_even_in_the_middle_of_a_call()
    {
        var ct = TestContext.Current.CancellationToken;
        var (fleet, target, stops) = await FleetAsync();
        await using var _ = fleet;
        List<Guid> runs = [await fleet.SubmitAsync(Pay(-1, TimeSpan.FromSeconds(5)))];
        await Eventually.Until(() => target.Calls == 1, Fleet.Soon, "the first call", ct);
        var stop = await stops.StopAsync(StopTarget.Agent("payer"), "ann", cancellationToken: ct);
        runs.Add(await fleet.SubmitAsync(Pay(1, TimeSpan.FromSeconds(4))));
        await fleet.UntilAsync(1, "coord_v1_steps", "note LIKE 'waits for the end of a stop%'");

        // Their deadlines ring, and are set anew.
        await fleet.UntilAsync(2, "coord_v1_runs", "deadline_at > accepted_at + interval '10 s'");
        (await fleet.CountAsync("coord_v1_runs", "status = 'running'")).ShouldBe(2);
        target.Open.SetResult();
        (await fleet.Runs.WaitAsync(runs[0], Fleet.Soon, ct)).Status.ShouldBe("completed");
        await stops.ResumeAsync(stop.Stop.Id, "ann", ct);

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        target.Calls.ShouldBe(2);
    }

    [Fact]
    public async Task Is_not_lost_when_its_order_lies_in_the_queue_for_longer_than_it_may_take()
    {
        var ct = TestContext.Current.CancellationToken;
        var (fleet, target, stops) = await FleetAsync(workers: 0);
        await using var _ = fleet;
        target.Open.SetResult();
        void Payers(IServiceCollection services) => services.AddSingleton(target).AddAgent<Payer>("payer");
        await (await fleet.WorkAsync(Payers, "payer")).StopAsync(ct);
        var stop = await stops.StopAsync(StopTarget.Everything, "ann", cancellationToken: ct);
        var run = await fleet.SubmitAsync(Pay(1, TimeSpan.FromSeconds(3)));
        await fleet.UntilAsync(1, "coord_v1_runs", "deadline_at > accepted_at + interval '4 s'");

        await fleet.WorkAsync(Payers, "payer");

        await fleet.UntilAsync(1, "coord_v1_steps", "note LIKE 'waits for the end of a stop%'");
        await stops.ResumeAsync(stop.Stop.Id, "ann", ct);
        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("completed");
        target.Calls.ShouldBe(1);
    }

    [Fact]
    public async Task Holds_up_only_what_it_covers_and_ends_by_itself_when_it_was_set_for_a_time()
    {
        var ct = TestContext.Current.CancellationToken;
        var (fleet, target, stops) = await FleetAsync();
        await using var _ = fleet;
        var held = await fleet.SubmitAsync(
            Plan.Named("pay twice").Step("first", "payer", new Job(1)).Step("second", "payer", new Job(2), after: ["first"]).Build()
        );
        await Eventually.Until(() => target.Calls == 1, Fleet.Soon, "the first call", ct);
        await Should.ThrowAsync<ArgumentException>(stops.StopAsync(StopTarget.Run(Guid.CreateVersion7()), "ann", cancellationToken: ct));
        var stop = await stops.StopAsync(StopTarget.Run(held), "ann", length: TimeSpan.FromSeconds(5), cancellationToken: ct);
        (stop.Stop.RunId, stop.Calls.Single().StepId).ShouldBe((held, "first"));
        target.Open.SetResult();

        var other = await fleet.SubmitAsync(Pay(3));

        (await fleet.Runs.WaitAsync(other, Fleet.Soon, ct)).Status.ShouldBe("completed");
        target.Made.Keys.ShouldBe([1, 3], ignoreOrder: true);
        (await fleet.Runs.WaitAsync(held, Fleet.Soon, ct)).Status.ShouldBe("completed");
        (await stops.ListAsync(cancellationToken: ct)).ShouldBeEmpty();
    }
}
