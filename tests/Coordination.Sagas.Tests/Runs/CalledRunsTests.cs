using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using static Coordination.Sagas.Tests.Runs.Plans;

namespace Coordination.Sagas.Tests.Runs;

/// <summary>Steps have called runs, and then the run is undone.</summary>
[Trait("req", "BKP-06")]
public sealed class A_run_that_has_called_others
{
    private static readonly Guid One = Guid.Parse("11111111-0000-4000-8000-000000000001");
    private static readonly Guid Two = Guid.Parse("11111111-0000-4000-8000-000000000002");

    [Fact]
    public void Undoes_them_after_the_step_that_called_them_the_last_ended_first_and_then_the_step_before_it()
    {
        var run = Called(Of(Undoable("a"), Undoable("b", "a"), Step("c", "b")), (One, "b", 1), (Two, "b", 2));

        run.Complete("a").Complete("b").FailStep("c").Undoing.ShouldBe(["b/2"]);
        run.Compensated("b");
        Asked(run).ShouldBe([Two]);
        Undone(run, Two);
        Asked(run).ShouldBe([One]);
        Undone(run, One).Undoing.ShouldBe(["a/2"]);
        run.Compensated("a");

        var failed = run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunFailed>();
        (string.Join(' ', failed.Compensated), string.Join(' ', failed.NotCompensated)).ShouldBe(("b a", ""));
        run.Timers.ShouldBeEmpty();
    }

    [Fact]
    public void Undoes_those_of_a_step_that_has_failed_or_has_nothing_to_undo_itself()
    {
        var run = Called(Of(Step("a"), Step("b", "a")), (One, "a", 1), (Two, "b", 2));

        run.Complete("a").FailStep("b");
        Asked(run).ShouldBe([Two]);
        Undone(run, Two);
        Asked(run).ShouldBe([One]);

        var failed = Undone(run, One).Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunFailed>();
        (string.Join(' ', failed.Compensated), failed.NotCompensated.Count).ShouldBe(("b a", 0));
    }

    [Fact]
    public void Goes_forward_when_one_has_passed_its_pivot()
    {
        var run = Called(
            Of(Undoable("a"), Step("b", "a"), Undoable("c", "b"), Step("d", "c") with { Retry = Attempts(1) }, Step("e", "b")),
            (One, "b", 1)
        );
        run.Called[0] = run.Called[0] with { Pivot = PivotState.Passed };
        run.Complete("a").Complete("b").Complete("c");

        // What may pass is tried on, as after the plan's own pivot.
        run.FailStep("d", FailureClass.Transient).State["d"].Status.ShouldBe(StepStatus.RetryWait);
        run.Fire(RunTimerKind.Retry, "d").FailStep("d").Undoing.ShouldBeEmpty();
        run.State.Status.ShouldBe(RunStatus.Running);
        run.Complete("e");

        var partial = run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunPartial>();
        (string.Join(' ', partial.Done), string.Join(' ', partial.Missing)).ShouldBe(("a b c e", "d"));
        run.All.OfType<RunAction.CompensateChild>().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(PivotState.Passed, RunStatus.Partial)]
    [InlineData(PivotState.InDoubt, RunStatus.Failed)]
    [InlineData(PivotState.Ahead, RunStatus.Compensating)]
    public void Undoes_nothing_before_it_knows_whether_one_that_is_being_stopped_has_passed_its_pivot(object pivot, RunStatus status)
    {
        var run = Called(Of(Undoable("a"), Step("b", "a"), Step("x")), (One, "b", null));
        run.Complete("a").FailStep("x").FailStep("b", FailureClass.Cancelled).Undoing.ShouldBeEmpty();
        run.State.Status.ShouldBe(RunStatus.Compensating);

        Ends(run, One, CompensationState.Undone, (PivotState)pivot);

        run.State.Status.ShouldBe(status);
        run.Undoing.Count.ShouldBe(status == RunStatus.Compensating ? 1 : 0);
    }

    [Fact]
    public void Names_the_step_whose_called_run_could_not_be_undone_and_has_that_tried_again_when_a_person_says_so()
    {
        var run = Called(Of(Undoable("a"), Undoable("b", "a"), Step("c", "b")), (One, "b", 1));
        run.Complete("a").Complete("b").FailStep("c").Compensated("b");

        Ends(run, One, CompensationState.Left).Undoing.ShouldBe(["a/2"]);
        run.Compensated("a");

        var failed = run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunFailed>();
        (failed.Reason, string.Join(' ', failed.Compensated), string.Join(' ', failed.NotCompensated)).ShouldBe(
            (ReasonCode.CompensationFailed, "a", "b")
        );
        var row = new RunSaga();
        row.Store(run.State);
        (row.Compensated, row.NotCompensated).ShouldBe(("[\"a\"]", "[\"b\"]"));
        run.Timers.ShouldBeEmpty();

        run.Receive(new UndoRun { RunId = run.State.RunId, RequestedBy = "person" });
        run.Last.OfType<RunAction.CompensateChild>().ShouldHaveSingleItem().RunId.ShouldBe(One);
        Undone(run, One).Timers.ShouldBeEmpty();
        run.Receive(new UndoRun { RunId = run.State.RunId, RequestedBy = "person" }).Refusal.ShouldBe(ReasonCode.StaleGeneration);
    }

    [Fact]
    public void Does_not_wait_for_one_that_cannot_be_undone_yet_and_hears_when_it_is()
    {
        var run = Called(Of(Undoable("a"), Step("b", "a")), (One, "a", 1));
        run.Complete("a").FailStep("b").Compensated("a");

        Ends(run, One, CompensationState.TriedOn)
            .Terminal.ShouldHaveSingleItem()
            .ShouldBeOfType<RunFailed>()
            .NotCompensated.ShouldBe(["a"]);
        run.Timers.Keys.ShouldNotContain(new RunTimer(RunTimerKind.Called));

        Undone(run, One).Timers.ShouldBeEmpty();
        run.State.Called.ShouldAllBe(one => one.Standing == CompensationState.Undone);
    }

    [Fact]
    [Trait("req", "CTR-09")]
    public void Ends_in_time_though_one_is_not_undone_and_goes_on_with_that_after_its_end()
    {
        var run = Called(Of(Undoable("a"), Undoable("b", "a"), Step("c", "b")), (One, "b", 1));
        run.Complete("a").Complete("b").FailStep("c").Compensated("b");
        // Nothing is heard of it: it is looked after now and then.
        run.Fire(RunTimerKind.Called).Fire(RunTimerKind.Called).Timers.Keys.ShouldContain(new RunTimer(RunTimerKind.Called));

        run.Fire(RunTimerKind.Deadline).Fire(RunTimerKind.Window);

        run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunFailed>().NotCompensated.ShouldBe(["b", "a"]);
        Undone(run, One).Undoing.ShouldBe(["a/2"]);
        run.Compensated("a").Timers.ShouldBeEmpty();
    }

    [Fact]
    public void Leaves_what_was_called_in_order_to_undo_something()
    {
        var run = Called(Of(Undoable("a"), Step("b", "a")), (One, "a", 1));
        run.Complete("a").FailStep("b");

        run.Called.Add(new ChildRun(Two, "a", run.Now, CompensationState.Done, PivotState.Passed, 5));
        Undone(run.Compensated("a"), One).Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunFailed>().NotCompensated.ShouldBeEmpty();

        run.All.OfType<RunAction.CompensateChild>().ShouldHaveSingleItem().RunId.ShouldBe(One);
    }

    [Fact]
    public void Is_undone_itself_after_it_has_completed_for_the_run_that_called_it_and_for_nobody_else()
    {
        var run = new RunScript(Of(Undoable("a"), Undoable("b", "a"))).Complete("a").Complete("b");
        var undo = new UndoRun { RunId = run.State.RunId, RequestedBy = "run 4711" };
        run.Receive(undo).Refusal.ShouldBe(ReasonCode.StaleGeneration);

        run.IsCompensatedWithParent = true;
        run.Receive(undo).Undoing.ShouldBe(["b/2"]);
        run.State.Ending!.Standing.ShouldBe(CompensationState.Undoing);
        run.Compensated("b").Compensated("a");

        (run.State.Status, run.State.Ending!.Standing).ShouldBe((RunStatus.Completed, CompensationState.Undone));
        run.Terminal.ShouldHaveSingleItem().ShouldBeOfType<RunCompleted>();
        run.Timers.ShouldBeEmpty();
    }

    private static RunScript Called(RunPlan plan, params (Guid Run, string Step, int? EndedAt)[] called)
    {
        var run = new RunScript(plan);
        foreach (var (id, step, ended) in called)
        {
            run.Called.Add(
                new ChildRun(
                    id,
                    step,
                    ended is { } seconds ? run.Now.AddSeconds(seconds) : null,
                    ended is null ? CompensationState.Unfinished : CompensationState.Done,
                    PivotState.Ahead,
                    HistoryCount: 5
                )
            );
        }
        return run;
    }

    private static IEnumerable<Guid> Asked(RunScript run) => run.Last.OfType<RunAction.CompensateChild>().Select(asked => asked.RunId);

    private static RunScript Undone(RunScript run, Guid called) => Ends(run, called, CompensationState.Undone);

    /// <summary>The called run is through, and tells.</summary>
    private static RunScript Ends(RunScript run, Guid called, CompensationState standing, PivotState pivot = PivotState.Ahead)
    {
        var index = run.Called.FindIndex(one => one.RunId == called);
        var was = run.Called[index];
        run.Called[index] = was with
        {
            Standing = standing,
            Pivot = pivot,
            EndedAt = was.EndedAt ?? run.Now,
            HistoryCount = was.HistoryCount + 1,
        };
        return run.Receive(
            new RunTimerDue
            {
                RunId = run.State.RunId,
                Kind = "called",
                Attempt = 0,
            }
        );
    }
}
