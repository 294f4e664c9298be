using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using static Coordination.Sagas.Tests.Runs.Plans;

namespace Coordination.Sagas.Tests.Runs;

public sealed class When_a_question_is_answered
{
    [Fact]
    public void An_answer_that_does_not_fit_the_schema_leaves_the_question_open()
    {
        var run = Asked("go").Answer("a", "go", "\"true\"");

        (run.Refusal, run.State["a"].Status).ShouldBe((ReasonCode.ContractInvalid, StepStatus.InputWait));
        run.Last.ShouldHaveSingleItem().ShouldBeOfType<RunAction.Record>().Entry.Type.ShouldBe("answer-refused");
        run.Answer("a", "go").Sent.ShouldBe(["a/2"]);
    }

    [Fact]
    public void The_worker_judges_an_answer_about_an_effect() =>
        Asked("effect:KEY:1").Answer("a", "effect:KEY:1", "1").Sent.ShouldBe(["a/2"]);

    [Fact]
    public void A_second_answer_to_the_same_id_replaces_the_first_and_its_size()
    {
        var run = new RunScript(Of(Step("a")), new RunLimits { MaxAnswerBytes = 10 });
        run.Ask("a", "name").Answer("a", "name", "\"first\"");

        run.Ask("a", "name").Answer("a", "name", "\"second\"");

        run.Sent.ShouldBe(["a/3"]);
        (run.State["a"].Answers!["name"].GetString(), run.State["a"].StoredBytes).ShouldBe(("second", 8));
    }

    private static RunScript Asked(string id)
    {
        var run = new RunScript(Of(Step("a")));
        return run.Receive(
            new InputRequired
            {
                RunId = run.State.RunId,
                StepId = "a",
                Attempt = 1,
                QuestionId = id,
                Question = "?",
                AnswerSchema = Json("""{"type":"boolean"}"""),
            }
        );
    }
}
