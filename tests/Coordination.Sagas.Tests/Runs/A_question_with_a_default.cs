using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Tests.Runs;

public sealed class A_question_with_a_default
{
    private readonly RunScript run = new(Plans.Of(Plans.Step("a")));

    private InputRequired Question =>
        new()
        {
            RunId = run.State.RunId,
            StepId = "a",
            Attempt = run.State["a"].Attempt,
            QuestionId = "approve",
            Question = "Pay?",
            DeadlineMs = 25_000,
            DefaultAnswer = JsonElement.Parse("false"),
        };

    [Fact]
    public void Records_the_default_as_nobody_s_answer_and_refuses_a_later_one()
    {
        run.Receive(Question).Fire(RunTimerKind.Question, "a").Sent.ShouldBe(["a/2"]);

        var entry = run.Last.OfType<RunAction.Record>().Select(one => one.Entry).Single(one => one.Type == "question-answered");
        entry.Data.Keys.ShouldBe(["question", "default"], ignoreOrder: true);
        run.Answer("a", "approve").Refusal.ShouldBe(ReasonCode.StaleGeneration);
        run.State["a"].Answers!["approve"].GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public void Keeps_a_person_s_answer_when_its_timer_arrives_later()
    {
        var (timer, due) = run.Receive(Question).Timers.Single(one => one.Key.Kind == RunTimerKind.Question);

        run.Answer("a", "approve").Fire(timer, due).State["a"].Answers!["approve"].GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public void Keeps_its_time_through_a_reminder()
    {
        run.Receive(Question with { ResumeAfterMs = 10_000 }).Fire(RunTimerKind.Question, "a").State["a"].Answers.ShouldBeNull();

        run.Receive(Question).Fire(RunTimerKind.Question, "a").State["a"].Answers.ShouldNotBeNull();

        run.Now.ShouldBe(DateTimeOffset.UnixEpoch.AddSeconds(25));
    }

    [Fact]
    public void Fails_at_once_if_the_run_s_deadline_comes_first()
    {
        run.Receive(Question with { DeadlineMs = (long)(run.State.DeadlineAt - run.Now).TotalMilliseconds });

        run.State.Reason.ShouldBe(ReasonCode.ContractInvalid);
        run.State["a"].Detail.ShouldNotBeNull().ShouldContain("the run's deadline");
    }

    [Theory, InlineData("runs:more"), InlineData("effect:key:1")]
    public void Cannot_answer_what_only_a_person_may_decide(string id) =>
        ContractRules.Check(Question with { QuestionId = id }).ShouldHaveSingleItem().Path.ShouldBe("defaultAnswer");
}
