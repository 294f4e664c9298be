using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Tests.Runs;

public sealed class A_question_beside_another_wait
{
    private readonly RunScript run = new(Plans.Of(Plans.Step("a")), new RunLimits { MaxQuestions = 1 });

    [Fact]
    public void Counts_once_and_keeps_its_deadline_however_often_its_step_resumes()
    {
        for (var attempt = 2; attempt <= 3; attempt++)
        {
            AskAndWait().Sent.ShouldBe([$"a/{attempt}"]);
            run.State["a"].Question.ShouldNotBeNull().Attempt.ShouldBe(1);
        }

        AskAndWait();

        (run.State.Reason, run.Now).ShouldBe((ReasonCode.DeadlineExceeded, DateTimeOffset.UnixEpoch.AddSeconds(25)));
    }

    [Fact]
    public void Keeps_an_answer_for_the_attempt_after_the_running_one()
    {
        AskAndWait().Answer("a", "approve").Sent.ShouldBeEmpty();

        Ask().Last.OfType<RunAction.Dispatch>().ShouldHaveSingleItem().Answers!.Keys.ShouldBe(["approve"]);
    }

    [Fact]
    public void Is_withdrawn_when_its_step_ends_without_it() => AskAndWait().Complete("a").State["a"].Question.ShouldBeNull();

    [Fact]
    public void Stays_open_while_the_attempt_is_interrupted()
    {
        var wait = new StepWait
        {
            Reason = WaitReason.NoCompatibleWorker,
            For = "a compatible worker",
            WorkedMs = 0,
        };
        AskAndWait()
            .Receive(
                new StepProgress
                {
                    RunId = run.State.RunId,
                    StepId = "a",
                    Attempt = 2,
                    Wait = wait,
                }
            );

        run.FailStep("a", FailureClass.Transient).Answer("a", "approve").State["a"].Answers!.Keys.ShouldBe(["approve"]);
    }

    private RunScript AskAndWait() => Ask().Fire(RunTimerKind.Question, "a");

    private RunScript Ask() =>
        run.Receive(
            new InputRequired
            {
                RunId = run.State.RunId,
                StepId = "a",
                Attempt = run.State["a"].Attempt,
                QuestionId = "approve",
                Question = "Pay?",
                DeadlineMs = 25_000,
                ResumeAfterMs = 10_000,
            }
        );
}
