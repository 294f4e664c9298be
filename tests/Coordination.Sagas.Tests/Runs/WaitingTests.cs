using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using static Coordination.Sagas.Tests.Runs.Plans;

namespace Coordination.Sagas.Tests.Runs;

/// <summary>A run that has no answer yet looks where its attempt stands; waiting is no failure.</summary>
[Trait("req", "BKP-01")]
public sealed class A_run_that_waits_for_an_answer
{
    private static readonly TimeSpan Poll = TimeSpan.FromMinutes(4);

    [Fact]
    public void Leaves_an_order_nobody_has_taken_for_anyone_and_goes_on_waiting_until_its_deadline()
    {
        var run = Waiting(AttemptState.Queued);
        for (var i = 0; i < 3; i++)
        {
            run.LookAfter("a");
            run.Last.OfType<RunAction.Leave>().ShouldHaveSingleItem();
            (run.State["a"].Attempt, run.State["a"].Failures, run.State["a"].InDoubt).ShouldBe((1, 0, false));
        }

        run.Fire(RunTimerKind.Deadline);
        (run.Now - DateTimeOffset.UnixEpoch).ShouldBe(TimeSpan.FromDays(7));
    }

    [Fact]
    public void Leaves_the_time_of_an_attempt_to_the_worker_that_has_it()
    {
        var run = Waiting(AttemptState.Claimed).LookAfter("a");

        run.Stopping.ShouldBeEmpty();
        run.Timers[new RunTimer(RunTimerKind.Look)].ShouldBe(run.Now + Poll);
    }

    [Fact]
    public void Tries_again_when_an_answer_has_not_arrived_four_minutes_after_the_attempt_s_end_whatever_its_policy_says()
    {
        var run = Waiting(AttemptState.Over);
        run.LookAfter("a").State["a"].Status.ShouldBe(StepStatus.Dispatched);

        run.Poll = new AttemptPoll(AttemptState.Over, Poll);
        run.LookAfter("a").State["a"].Status.ShouldBe(StepStatus.RetryWait);
        run.Fire(RunTimerKind.Retry, "a").Sent.ShouldBe(["a/2"]);
        run.LookAfter("a").Fire(RunTimerKind.Retry, "a").Sent.ShouldBe(["a/3"]);
        // But not for ever.
        run.LookAfter("a").State.Status.ShouldBe(RunStatus.Failed);
    }

    [Fact]
    public void Fails_with_the_reason_for_which_an_answer_was_parked()
    {
        var run = Waiting(AttemptState.Over);
        run.Poll = new AttemptPoll(AttemptState.Over, Poll, new ParkedReply(ReasonCode.ContractInvalid, "its result is a dead letter"));

        run.LookAfter("a");

        (run.State.Status, run.State["a"].Reason, run.State["a"].Detail).ShouldBe(
            (RunStatus.Failed, ReasonCode.ContractInvalid, "its result is a dead letter")
        );
    }

    [Theory]
    [InlineData(ReasonCode.UnsupportedVersion)]
    [InlineData(ReasonCode.VersionSkew)]
    public void Counts_the_word_of_a_worker_of_another_version_as_no_failure(string reason)
    {
        var run = new RunScript(Of(Step("a") with { Retry = Attempts(1) }));
        for (var attempt = 1; attempt < 8; attempt++)
        {
            run.Receive(
                new StepFailed
                {
                    RunId = run.State.RunId,
                    StepId = "a",
                    Attempt = attempt,
                    Class = FailureClass.Permanent,
                    Reason = reason,
                    IncidentId = "i",
                }
            );
            run.Fire(RunTimerKind.Retry, "a").Sent.ShouldBe([$"a/{attempt + 1}"]);
        }

        run.Complete("a").State.Status.ShouldBe(RunStatus.Completed);
    }

    [Fact]
    public void Ends_at_once_when_it_is_cancelled_before_anybody_has_begun_and_undoes_what_is_done()
    {
        var run = new RunScript(Of(Undoable("a"), Step("b", "a") with { Pivot = true }));
        run.Complete("a");
        run.NotBegun.Add(("b", 1));

        run.Cancel();

        run.Undoing.ShouldBe(["a/2"]);
        (run.State["b"].Status, run.State["b"].InDoubt).ShouldBe((StepStatus.Cancelled, false));
        run.Compensated("a").State.Status.ShouldBe(RunStatus.Cancelled);
    }

    [Fact]
    public void Says_what_an_attempt_waited_and_worked()
    {
        var run = new RunScript(Of(Step("a")));
        run.Wait(TimeSpan.FromSeconds(10));
        run.Receive(
            new StepCompleted
            {
                RunId = run.State.RunId,
                StepId = "a",
                Attempt = 1,
                Output = Json("1"),
                WorkedMs = 3_000,
            }
        );

        (run.State["a"].WaitedMs, run.State["a"].WorkedMs).ShouldBe((7_000, 3_000));
        var entry = run.Last.OfType<RunAction.Record>().First(r => r.Entry.Type == "step-completed").Entry;
        (entry.Data["waitedMs"], entry.Data["workedMs"]).ShouldBe(("7000", "3000"));
    }

    [Fact]
    public void Is_undone_after_its_end_when_a_person_asks_for_what_a_doubt_had_left()
    {
        var run = new RunScript(Of(Undoable("a"), Undoable("b", "a"), Step("c", "b") with { Pivot = true }));
        run.Complete("a").Complete("b").Cancel().Fire(RunTimerKind.Stop);
        // Nobody knows whether the pivot was done.
        (run.State.Status, run.State.Reason).ShouldBe((RunStatus.Cancelled, ReasonCode.InDoubt));

        Undo(run).Undoing.ShouldBe(["b/2"]);
        run.FailStep("b", FailureClass.Transient).Fire(RunTimerKind.Retry, "b").Undoing.ShouldBe(["b/3"]);
        run.Compensated("b").Undoing.ShouldBe(["a/2"]);
        run.Compensated("a");

        run.State.Status.ShouldBe(RunStatus.Cancelled);
        run.Terminal.Count.ShouldBe(1);
        run.Timers.ShouldBeEmpty();
        Undo(run).Refusal.ShouldBe(ReasonCode.StaleGeneration);
    }

    [Fact]
    public void Gives_up_that_undoing_after_a_day_and_can_be_asked_again()
    {
        var run = new RunScript(Of(Undoable("a"), Step("c", "a") with { Pivot = true }));
        run.Complete("a").Cancel().Fire(RunTimerKind.Stop);
        Undo(run);
        run.Poll = new AttemptPoll(AttemptState.Claimed);
        while (run.Timers.Count > 0)
            run.FireNext();

        run.State["a"].Status.ShouldBe(StepStatus.CompensationFailed);
        Undo(run).Undoing.ShouldBe(["a/3"]);
        run.Compensated("a").State["a"].Status.ShouldBe(StepStatus.Compensated);
    }

    [Fact]
    public void Undoes_nothing_of_what_has_succeeded_or_still_goes_on()
    {
        var run = new RunScript(Of(Undoable("a"), Undoable("b", "a")));
        Undo(run.Complete("a")).Refusal.ShouldBe(ReasonCode.StaleGeneration);
        Undo(run.Complete("b")).Refusal.ShouldBe(ReasonCode.StaleGeneration);
        run.State.Status.ShouldBe(RunStatus.Completed);
    }

    private static RunScript Undo(RunScript run) => run.Receive(new UndoRun { RunId = run.State.RunId, RequestedBy = "eve" });

    private static RunScript Waiting(AttemptState place) =>
        new(Of(Step("a") with { TimeoutMs = 1_000, Retry = Attempts(1) })) { Poll = new AttemptPoll(place) };
}
