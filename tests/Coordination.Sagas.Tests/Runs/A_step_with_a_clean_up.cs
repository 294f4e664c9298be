using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.LifeCycles;

namespace Coordination.Sagas.Tests.Runs;

public sealed class A_step_with_a_clean_up
{
    private static readonly RunPlan AfterUndoable = Plans.Of(Plans.Undoable("a"), Plans.Step("b", "a"));
    private static readonly RunPlan Optional = Plans.Of(Plans.Undoable("a"), Plans.Step("b", "a") with { Optional = true });

    [Fact]
    public void Is_cleaned_up_before_earlier_steps_are_compensated_and_keeps_its_failure()
    {
        var run = Reserved(AfterUndoable).FailStep("b");
        run.Undoing.ShouldBe(["b/2"]);

        run.FailStep("b", FailureClass.Transient, reason: ReasonCode.RateLimited).State["b"].Reason.ShouldBe(ReasonCode.NonRetryable);
        run.Fire(RunTimerKind.Retry, "b").Compensated("b").Undoing.ShouldBe(["a/2"]);

        var failed = run.Compensated("a").Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunFailed>();
        (failed.Reason, failed.FailedStep, failed.NotCompensated!.Count).ShouldBe((ReasonCode.NonRetryable, "b", 0));
        (run.State["b"].Status, run.State["b"].Detail).ShouldBe((StepStatus.Failed, null));
    }

    [Fact]
    public void Is_listed_if_its_clean_up_fails_until_an_operator_has_it_repeated()
    {
        var run = Reserved(AfterUndoable).Ask("b", "sure").Cancel().FailStep("b").Compensated("a");
        run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunCancelled>().NotCompensated.ShouldBe(["b"]);
        run.State["b"].Detail.ShouldBe("The clean-up failed with NON_RETRYABLE.");

        Undo(run).Undoing.ShouldBe(["b/3"]);
        CompensatedWork.Of(run.Compensated("b").State).Left.ShouldBeEmpty();
        run.State.IsActive.ShouldBeFalse();
    }

    [Fact]
    public void Stays_in_doubt_and_listed_if_its_attempt_was_abandoned()
    {
        var run = Reserved(AfterUndoable, unknown: "key").Cancel(force: true).Compensated("b").Compensated("a");

        run.State["b"].InDoubt.ShouldBeTrue();
        run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunCancelled>().NotCompensated.ShouldBe(["b"]);
        CompensatedWork.Of(run.Answer("b", "effect:key:1").State).Left.ShouldBeEmpty();
    }

    [Fact]
    public void Waits_for_an_operator_if_it_is_a_pivot_in_doubt()
    {
        var run = Reserved(Plans.Of(Plans.Undoable("a"), Plans.Step("b", "a") with { Pivot = true })).Ask("b", "sure").Cancel();

        run.Undoing.ShouldBeEmpty();
        run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunCancelled>().NotCompensated.ShouldBe(["a", "b"]);
        Undo(run).Undoing.ShouldBe(["b/2"]);
        run.Compensated("b").Undoing.ShouldBe(["a/2"]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Is_cleaned_up_with_the_other_work_if_the_run_s_end_overtakes_its_result(bool expires)
    {
        var run = Reserved(AfterUndoable);

        (expires ? run.Fire(RunTimerKind.Deadline) : run.Cancel()).Complete("b").Undoing.ShouldBe(["b/2"]);

        run.Compensated("b").Undoing.ShouldBe(["a/2"]);
        run.Compensated("a").State.Status.ShouldBe(expires ? RunStatus.Expired : RunStatus.Cancelled);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Keeps_a_late_result_if_it_is_the_pivot_or_nothing_else_is_compensated(bool isPivot)
    {
        var run = Reserved(Plans.Of(isPivot ? Plans.Undoable("a") : Plans.Step("a"), Plans.Step("b", "a") with { Pivot = isPivot }));

        run.Cancel().Complete("b").Undoing.ShouldBeEmpty();

        (run.State.Status, run.State["b"].Status).ShouldBe((RunStatus.Cancelled, StepStatus.Done));
    }

    [Fact]
    public void Is_cleaned_up_after_the_pivot()
    {
        var run = Reserved(Plans.Of(Plans.Step("a") with { Pivot = true }, Plans.Step("b", "a"))).FailStep("b");

        (run.State.Status, run.Undoing.Single()).ShouldBe((RunStatus.Running, "b/2"));
        run.Compensated("b").State.Status.ShouldBe(RunStatus.Partial);
    }

    [Fact]
    public void Does_not_let_its_run_expire_or_compensate_if_it_is_optional()
    {
        var run = Reserved(Optional).FailStep("b").Fire(RunTimerKind.Deadline);
        run.State.Status.ShouldBe(RunStatus.Partial);

        run.FailStep("b").State.IsActive.ShouldBeFalse();
        CompensatedWork.Of(run.State).Left.ShouldBe(["b"]);
        Undo(run).Compensated("b").State.IsActive.ShouldBeFalse();
        run.State["a"].Status.ShouldBe(StepStatus.Done);
        Undo(run).Refusal.ShouldNotBeNull();
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Has_time_for_its_clean_up_if_it_ends_while_the_timer_of_the_deadline_is_overdue(bool isCancelled)
    {
        var run = Reserved(Optional);
        run.Now = run.State.DeadlineAt + TimeSpan.FromDays(3);

        (isCancelled ? run.Cancel(force: true) : run.FailStep("b")).Undoing.ShouldBe(["b/2"]);

        run.State["b"].WaitEndsAt.ShouldBe(run.Now + new RunLimits().UndoFor);
    }

    [Fact]
    public void Has_time_for_the_next_compensation_if_its_clean_up_completes_while_the_timer_of_the_window_is_overdue()
    {
        var run = Reserved(AfterUndoable).FailStep("b").Fire(RunTimerKind.Deadline);
        run.Now += TimeSpan.FromHours(1);

        run.Compensated("b").Undoing.ShouldBe(["a/2"]);

        run.State["a"].WaitEndsAt.ShouldBe(run.Now + new RunLimits().UndoFor);
    }

    [Fact]
    public void Lets_a_parent_compensate_the_run_while_it_still_cleans_up()
    {
        var run = Reserved(Optional).FailStep("b").Fire(RunTimerKind.Deadline);
        run.State.Ending!.Standing.ShouldBe(CompensationState.Done);

        run.IsCompensatedWithParent = true;
        Undo(run).Compensated("b").Undoing.ShouldBe(["a/2"]);
        run.Compensated("a").State.Ending!.Standing.ShouldBe(CompensationState.Undone);
    }

    [Fact]
    public void Does_not_have_the_child_runs_of_its_clean_up_compensated()
    {
        var run = Reserved(Plans.Of(Plans.Step("a"), Plans.Step("b", "a") with { Optional = true }, Plans.Step("c"))).FailStep("b");
        run.Called.Add(new ChildRun(Guid.NewGuid(), "b", run.Now, CompensationState.Done, PivotState.Passed, HistoryCount: 1));

        run.Compensated("b").FailStep("c").State.Status.ShouldBe(RunStatus.Failed);
        run.All.OfType<RunAction.CompensateChild>().ShouldBeEmpty();
    }

    [Fact]
    [Trait("kind", "counterexample")]
    public void Is_never_forgotten_or_overtaken_in_a_random_run()
    {
        var decisions = Enumerable
            .Range(0, 900)
            .Select(seed => new RandomRun(seed))
            .Where(run => run.HasCleanUps)
            .SelectMany(run => run.Decisions());
        var cleanUps = 0;
        foreach (var (_, decision) in decisions)
        {
            var run = decision.Next;
            foreach (var step in run.Steps.Where(step => step.CleanUp is not null))
            {
                cleanUps++;
                (step.CompletedAs, step.Reason).ShouldBe((null, step.CleanUp!.Reason));
                (step.LacksCleanUp && !CompensatedWork.Of(run).Left.Contains(step.Id)).ShouldBeFalse();
            }
            if (decision.Actions.OfType<RunAction.Compensate>().Any(sent => run[sent.StepId].CleanUp is null))
                (run.KeepsResults && run.Ending!.OnlyCleansUp is true).ShouldBeFalse();
            if (run.Ending is null)
                run.Steps.Any(step => step.CleanUp is { Stage: CleanUpStage.Due, PollAt: null }).ShouldBeFalse();
            decision.Actions.OfType<RunAction.Record>().Count(one => one.Entry.Type == HistoryEvents.Ended).ShouldBeLessThan(2);
        }
        cleanUps.ShouldBeGreaterThan(1_000);
    }

    /// <summary>Completes step a, and lets step b make an effect.</summary>
    private static RunScript Reserved(RunPlan plan, string? unknown = null)
    {
        var run = new RunScript(plan).Complete("a");
        run.Journals[new JournalKey("b", 1, Compensating: false)] = new StepEffects
        {
            HasJournal = true,
            HasSucceeded = true,
            Unknown = unknown is null ? [] : [unknown],
            CleanedUpBy = "worker.v1",
        };
        return run;
    }

    private static RunScript Undo(RunScript run) => run.Receive(new UndoRun { RunId = run.State.RunId, RequestedBy = "ana" });
}
