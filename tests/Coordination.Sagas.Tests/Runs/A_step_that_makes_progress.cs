using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using static Coordination.Sagas.Tests.Runs.Plans;

namespace Coordination.Sagas.Tests.Runs;

[Trait("req", "RTY-19")]
public sealed class A_step_that_makes_progress
{
    private static readonly TimeSpan Timeout = new RunLimits().DefaultTimeout;

    private RunScript run = new(Of(Step("a")));

    private StepState A => run.State["a"];

    [Theory, InlineData(FailureClass.Timeout), InlineData(FailureClass.Transient)]
    public void Uses_no_attempt_for_its_timeouts_and_has_no_working_time_left_after_a_day(string failureClass)
    {
        for (var attempt = 1; attempt <= 96; attempt++)
        {
            StepHeadway.WorkLeftMs(A).ShouldBePositive();
            Fail(failureClass, ReasonCode.DeadlineExceeded, progressAttempt: attempt, Timeout);
        }

        (A.Status, A.Failures, StepHeadway.WorkLeftMs(A)).ShouldBe((StepStatus.Dispatched, 0, 0));
    }

    [Theory, InlineData(null, 3), InlineData(1, 4)]
    public void Fails_after_three_timeouts_without_a_new_call_and_names_both_limits(int? progressAttempt, int attempts)
    {
        while (A.Status == StepStatus.Dispatched)
            Fail(FailureClass.Transient, ReasonCode.DeadlineExceeded, progressAttempt, Timeout);

        A.Attempt.ShouldBe(attempts);
        A.Detail.ShouldNotBeNull().ShouldContain("timeoutMs");
        A.Detail.ShouldContain("maxAttempts");
    }

    [Theory, InlineData("timeout"), InlineData("retry"), InlineData("host")]
    public void Counts_every_timeout_under_a_limit_that_the_user_has_set(string limit)
    {
        run = limit switch
        {
            "timeout" => new(Of(Step("a") with { TimeoutMs = 60_000 })),
            "retry" => new(Of(Step("a") with { Retry = Attempts(3) })),
            _ => new(Of(Step("a")), new RunLimits { DefaultRetry = Attempts(2) }),
        };

        while (A.Status == StepStatus.Dispatched)
            Fail(FailureClass.Timeout, ReasonCode.DeadlineExceeded, A.Attempt, Timeout);

        (A.Status, A.Attempt).ShouldBe((StepStatus.Failed, limit == "host" ? 2 : 3));
    }

    [Fact]
    public void Outlives_failures_that_are_spread_over_hours()
    {
        for (var attempt = 1; attempt <= 100; attempt++)
            Fail(FailureClass.Transient, ReasonCode.Degraded, attempt, TimeSpan.FromMinutes(5));

        (A.Status, A.Failures).ShouldBe((StepStatus.Dispatched, 1));
    }

    [Theory, InlineData(ReasonCode.Degraded), InlineData(ReasonCode.DeadlineExceeded)]
    public void Fails_if_every_attempt_fails_soon_after_a_new_call(string reason)
    {
        while (A is { Status: StepStatus.Dispatched, Attempt: < 100 })
            Fail(FailureClass.Transient, reason, A.Attempt, TimeSpan.FromSeconds(1));

        A.Status.ShouldBe(StepStatus.Failed);
        A.Attempt.ShouldBeInRange(11, 15);
    }

    [Fact]
    public void Takes_a_thousand_answers_and_as_many_again_once_a_person_allows_it()
    {
        for (var number = 0; number < 1_000; number++)
        {
            StepHeadway.WorkLeftMs(A).ShouldBePositive();
            Ask($"q{number}").Answer("a", $"q{number}");
        }

        StepHeadway.WorkLeftMs(A).ShouldBe(0);
        A.QuestionTexts!.Count.ShouldBe(50);
        Ask("more-work:1001").Answer("a", "more-work:1001").Sent.ShouldBe(["a/1002"]);
        StepHeadway.WorkLeftMs(A).ShouldBe((long)TimeSpan.FromHours(24).TotalMilliseconds);
    }

    [Fact]
    public void Cannot_allow_itself_more_work_with_a_default_answer()
    {
        Fail(FailureClass.Timeout, ReasonCode.DeadlineExceeded, progressAttempt: 1, TimeSpan.FromHours(24));

        Ask("more-work:2", defaultAnswer: "true").Fire(RunTimerKind.Question, "a");

        StepHeadway.WorkLeftMs(A).ShouldBe(0);
    }

    [Fact]
    public void Fails_after_fifty_default_answers_in_a_row()
    {
        Ask("first").Answer("a", "first");
        for (var number = 0; number < 50; number++)
            Ask($"q{number}", defaultAnswer: "true").Fire(RunTimerKind.Question, "a");

        Ask("last", defaultAnswer: "true");

        (A.Status, A.Reason).ShouldBe((StepStatus.Failed, ReasonCode.LivelockStopped));
    }

    [Theory, InlineData(1, StepStatus.InputWait), InlineData(24, StepStatus.Dispatched)]
    public void Goes_on_under_a_budget_unless_its_worker_asks_too_early(int hours, StepStatus status)
    {
        run.HasEnforcedBudget = true;
        run.Wait(TimeSpan.FromHours(hours));

        Ask("more-work:1");

        A.Status.ShouldBe(status);
    }

    [Fact]
    public void Keeps_its_command_within_a_message_as_answers_add_up_and_names_their_limit()
    {
        var input = JsonSerializer.SerializeToElement(new { text = new string('x', 170_000) });
        run = new(Of(Step("a") with { Input = input }));
        var answer = $"\"{new string('y', 9_000)}\"";

        for (var number = 0; run.Refusal is null; number++)
            Ask($"q{number}").Answer("a", $"q{number}", answer);

        var command = run.All.OfType<RunAction.Dispatch>().Last();
        command.Answers!.Count.ShouldBe(21);
        JsonSerializer.SerializeToUtf8Bytes(new { command.Input, command.Answers }).Length.ShouldBeLessThan(240 * 1024);
        run.Last.OfType<RunAction.Record>().Single().Entry.Data["detail"].ShouldContain("196608 bytes in all");
    }

    /// <summary>Fails the attempt after it has worked, and starts the next one if there is any.</summary>
    private void Fail(string failureClass, string reason, int? progressAttempt, TimeSpan worked)
    {
        run.Wait(worked)
            .Receive(
                new StepFailed
                {
                    RunId = run.State.RunId,
                    StepId = "a",
                    Attempt = A.Attempt,
                    Class = failureClass,
                    Reason = reason,
                    IncidentId = "i1",
                    WorkedMs = (long)worked.TotalMilliseconds,
                    ProgressAttempt = progressAttempt,
                }
            );
        if (A.Status == StepStatus.RetryWait)
            run.Fire(RunTimerKind.Retry, "a");
    }

    private RunScript Ask(string id, string? defaultAnswer = null) =>
        run.Receive(
            new InputRequired
            {
                RunId = run.State.RunId,
                StepId = "a",
                Attempt = A.Attempt,
                QuestionId = id,
                Question = "Go on?",
                AnswerIsProgress = true,
                DeadlineMs = defaultAnswer is null ? null : 1_000,
                DefaultAnswer = defaultAnswer is null ? null : Json(defaultAnswer),
            }
        );
}
