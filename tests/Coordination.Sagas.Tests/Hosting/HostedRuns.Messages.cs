using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Hosting;

/// <summary>Submissions and messages that are wrong, come twice, too early or too late, or are none of the sender's business.</summary>
public abstract partial class HostedRuns
{
    [Fact]
    [Trait("req", "LCK-12")]
    public async Task A_bad_plan_is_refused_with_every_problem_and_leaves_no_run()
    {
        await using var host = await StartAsync();

        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a", "b"), Plans.Step("b", "a") with { AgentType = "nobody" }));

        await Eventually.Until(async () => (await host.RejectionsAsync(run)).Count > 0, MaxWait, "the refusal is stored");
        var (_, problems) = (await host.RejectionsAsync(run)).ShouldHaveSingleItem();
        problems.ShouldContain(ReasonCode.PlanCycle);
        problems.ShouldContain("a -\\u003E b -\\u003E a");
        problems.ShouldContain("nobody");
        (await host.FindAsync(run)).ShouldBeNull();
    }

    [Fact]
    [Trait("req", "RTY-13")]
    public async Task A_submission_for_the_same_scope_joins_the_unfinished_run_and_a_later_one_does_not()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var first = await host.SubmitAsync(Plans.Of(Plans.Step("a")), scope: "ticket/1");
        await host.UntilAsync(first, "running");

        var second = await host.SubmitAsync(Plans.Of(Plans.Step("a")), scope: "ticket/1");
        var other = await host.SubmitAsync(Plans.Of(Plans.Step("a")), scope: "ticket/1", requester: "somebody else");

        (await host.UntilAsync(second, "running")).Joined.ShouldBe(first);
        (await host.UntilAsync(other, "running")).Joined.ShouldBeNull();
        await host.SendAsync(
            first,
            new CancelRun
            {
                RunId = first,
                RequestedBy = "person",
                Force = true,
            }
        );
        await host.UntilAsync(second, "cancelled");
        var third = await host.SubmitAsync(Plans.Of(Plans.Step("a")), scope: "ticket/1");
        (await host.UntilAsync(third, "running")).Joined.ShouldBeNull();
    }

    [Fact]
    [Trait("req", "RTY-13")]
    public async Task A_submission_does_not_join_a_run_that_is_being_cancelled_but_starts_after_it()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var first = await host.SubmitAsync(Plans.Of(Plans.Step("a")), scope: "ticket/1");
        await host.UntilAsync(first, "running");
        await Eventually.Until(() => !host.Agent.Seen.IsEmpty, MaxWait, "the agent is asked");
        await host.SendAsync(first, new CancelRun { RunId = first, RequestedBy = "person" });
        await host.UntilAsync(first, "cancelling");

        var second = await host.SubmitAsync(Plans.Of(Plans.Step("b")), scope: "ticket/1");
        await Eventually.Until(
            async () =>
                (await host.TimersAsync(second)).Count + (await host.Units.QueryAsync(Again(second), row => row.GetInt32(0))).Count > 0,
            MaxWait,
            "the submission waits for its turn"
        );
        await host.SendAsync(
            first,
            new CancelRun
            {
                RunId = first,
                RequestedBy = "person",
                Force = true,
            }
        );

        (await host.UntilAsync(second, "running")).Joined.ShouldBeNull();
        (await host.UntilAsync(first, "cancelled")).Joined.ShouldBeNull();

        Statement Again(Guid run) =>
            new(
                $"SELECT 1 FROM {host.Units.Dialect.Table("outbox")} WHERE message_type LIKE 'run.submit.%' AND group_id = @run",
                ("run", run, ColumnKind.Uuid)
            );
    }

    [Fact]
    [Trait("req", "RTY-13")]
    public async Task A_run_that_ends_with_its_very_first_decision_leaves_its_scope_to_others()
    {
        // Otherwise an embedded host rejects the plan, because it knows all policies.
        await using var host = await StartAsync(runs => runs.StrictSchemas = false);
        var tooLarge = Plans.Step("a") with
        {
            Input = Plans.Json($$"""{"text":"{{new string('x', 115_000)}}"}"""),
            Decision = new DecisionPlan
            {
                Policy = "any",
                Question = new string('?', 2_000),
                Allow = "yes",
                Others = ["no"],
            },
        };
        var first = await host.SubmitAsync(Plans.Of(tooLarge), scope: "ticket/1");
        await host.UntilAsync(first, "failed");

        var second = await host.SubmitAsync(Plans.Of(Plans.Step("b")), scope: "ticket/1");

        (await host.UntilAsync(second, "completed")).Joined.ShouldBeNull();
    }

    [Fact]
    [Trait("req", "RTY-13")]
    public async Task Twenty_submissions_for_one_scope_at_once_start_one_run()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;

        var runs = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => host.SubmitAsync(Plans.Of(Plans.Step("a")), scope: "ticket/1")));

        var views = new List<RunView>();
        foreach (var run in runs)
            views.Add(await host.UntilAsync(run, "running"));
        views.Count(v => v.Joined is null).ShouldBe(1);
        await Eventually.Until(() => !host.Agent.Seen.IsEmpty, MaxWait, "the agent is asked");
        host.Agent.Seen.Count.ShouldBe(1);
    }

    [Fact]
    [Trait("req", "RTY-13")]
    public async Task The_same_run_submitted_again_joins_itself_and_with_another_plan_is_refused()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        await host.UntilAsync(run, "running");

        await host.SubmitAsync(Plans.Of(Plans.Step("a")), run);
        await Eventually.Until(async () => (await host.HistoryAsync(run)).Any(h => h.Event == "joined"), MaxWait, "it joined");
        await host.SubmitAsync(Plans.Of(Plans.Step("b")), run);
        await Eventually.Until(async () => (await host.RejectionsAsync(run)).Count > 0, MaxWait, "the other plan is refused");

        (await host.RejectionsAsync(run)).ShouldHaveSingleItem().Reason.ShouldBe(ReasonCode.IdempotencyConflict);
        (await host.UntilAsync(run, "running")).Joined.ShouldBeNull();
        await Eventually.Until(() => !host.Agent.Seen.IsEmpty, MaxWait, "the agent is asked");
        host.Agent.Seen.ShouldBe(["a"]);
    }

    [Fact]
    [Trait("req", "STA-03")]
    public async Task A_result_of_an_old_attempt_is_recorded_and_nothing_else()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a"), Plans.Step("b", "a")));
        await host.UntilAsync(run, "running");

        await host.SendAsync(
            run,
            new StepCompleted
            {
                RunId = run,
                StepId = "a",
                Attempt = 7,
                Output = Plans.Json("1"),
            }
        );

        await Eventually.Until(
            async () => (await host.HistoryAsync(run)).Any(h => h is { Event: "stale", Step: "a" }),
            MaxWait,
            "it is recorded"
        );
        (await host.StepsAsync(run)).Select(s => s.Status).ShouldBe(["dispatched", "pending"], ignoreOrder: true);
    }

    [Fact]
    [Trait("req", "BKP-01")]
    public async Task A_cancellation_that_overtakes_its_submission_cancels_the_run()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var run = Guid.CreateVersion7();

        var cancel = await host.SendAsync(run, new CancelRun { RunId = run, RequestedBy = "person" });
        await Eventually.Until(async () => await host.HasHandledAsync(cancel.MessageId), MaxWait, "the cancellation to have come");
        await host.SubmitAsync(Plans.Of(Plans.Step("endless")), run);

        await Eventually.Until(
            async () => (await host.FindAsync(run))?.Status is "cancelling" or "cancelled",
            MaxWait,
            "the run to be cancelled"
        );
        (await host.DeadLettersAsync(run)).ShouldBeEmpty();
    }

    [Fact]
    [Trait("tier", "ci")]
    public async Task A_message_for_an_unknown_run_is_parked_with_its_reason()
    {
        await using var host = await StartAsync();
        var run = Guid.CreateVersion7();

        await host.SendAsync(run, new CancelRun { RunId = run, RequestedBy = "person" });

        await Eventually.Until(async () => (await host.DeadLettersAsync(run)).Count > 0, MaxWait, "it is parked");
        var letter = (await host.DeadLettersAsync(run)).ShouldHaveSingleItem();
        letter.Reason.ShouldBe(ReasonCode.ContractInvalid);
        letter.Detail.ShouldBe($"There is no run {run}.");
    }

    [Fact]
    public async Task A_run_of_another_tenant_does_not_exist_for_the_sender()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        await host.UntilAsync(run, "running");

        await host.SendAsync(
            run,
            new CancelRun
            {
                RunId = run,
                RequestedBy = "stranger",
                Force = true,
            },
            e => e with { Tenant = "other" }
        );

        await Eventually.Until(async () => (await host.DeadLettersAsync(run)).Count > 0, MaxWait, "it is parked");
        (await host.FindAsync(run))!.Status.ShouldBe("running");
    }

    [Fact]
    public async Task A_submission_without_hops_to_spare_is_refused()
    {
        await using var host = await StartAsync();
        var run = Guid.CreateVersion7();

        await host.SendAsync(
            run,
            new SubmitRun
            {
                RunId = run,
                Plan = Plans.Of(Plans.Step("a")),
                Requester = "tester",
            },
            e => e with { HopsLeft = 2 }
        );

        await Eventually.Until(async () => (await host.RejectionsAsync(run)).Count > 0, MaxWait, "it is refused");
        (await host.RejectionsAsync(run)).ShouldHaveSingleItem().Reason.ShouldBe(ReasonCode.Expired);
    }
}
