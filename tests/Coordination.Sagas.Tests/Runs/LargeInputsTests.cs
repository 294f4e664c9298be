using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using static Coordination.Sagas.Tests.Runs.Plans;

namespace Coordination.Sagas.Tests.Runs;

/// <summary>What is too large for a message travels beside it; the run puts inputs together without reading it.</summary>
public sealed class LargeInputsTests
{
    private static PlanStep Taking(string id, params string[] steps) =>
        Step(id) with
        {
            InputFrom = steps.ToDictionary(step => step, step => step, StringComparer.Ordinal),
        };

    private static string Text(char letter, int length) => $"\"{new string(letter, length)}\"";

    [Fact, Trait("req", "BKP-13")]
    public void Outputs_that_are_too_much_for_a_message_together_reach_the_next_step()
    {
        var run = new RunScript(Of(Step("a"), Step("b"), Taking("c", "a", "b")));
        run.Complete("a", Text('a', 100_000)).Complete("b", Text('b', 110_000));

        var order = run.Last.OfType<RunAction.Dispatch>().ShouldHaveSingleItem();
        order.Bodies.ShouldHaveSingleItem().Value.Length.ShouldBe(110_002);
        order.Input.GetProperty("a").GetString()!.Length.ShouldBe(100_000);
        BodyReference.Of(order.Input.GetProperty("b")).ShouldBe(new BodyReference(order.Bodies.Single().Key, 110_002));
    }

    [Fact]
    public void More_than_a_step_may_be_given_fails_it()
    {
        var run = new RunScript(Of(Step("a"), Taking("b", "a") with { InputFrom = Members() }));
        run.Complete("a", Text('a', 190_000));

        (run.State["b"].Status, run.State["b"].Reason).ShouldBe((StepStatus.Failed, ReasonCode.ContractInvalid));
        run.State["b"].Detail.ShouldStartWith("the input has 9500");

        static Dictionary<string, string> Members() => Enumerable.Range(0, 50).ToDictionary(i => $"m{i}", _ => "a", StringComparer.Ordinal);
    }

    [Fact]
    public void Nobody_votes_on_what_the_ballot_does_not_show()
    {
        var reference = new BodyReference(new string('0', 64), 300_000).ToJson().GetRawText();
        var run = new RunScript(
            Of(
                Step("a"),
                Taking("b", "a") with
                {
                    Decision = new DecisionPlan
                    {
                        Policy = "refund",
                        Question = "Now?",
                        Allow = "yes",
                        Others = ["no"],
                    },
                }
            )
        );
        run.Complete("a", reference);

        run.Last.OfType<RunAction.OpenBallot>().ShouldBeEmpty();
        run.State["b"].Detail.ShouldBe("the ballot's subject is too large for a message: pass references instead");
    }

    [Fact]
    public void A_submission_keeps_as_much_in_its_message_as_there_is_room_for()
    {
        var small = Of(Step("a") with { Input = Json("""{"n":1}""") }).Submit();
        LightSubmission.Of(small).Message.ShouldBeSameAs(small);

        var large = Of([
            .. Enumerable
                .Range(0, 40)
                .Select(i => Step($"s{i}") with { Input = Json($$"""{"n":{{i}},"text":{{Text('x', 10_000 + i)}}}""") }),
        ]);
        var light = LightSubmission.Of(large.Submit());

        light.Message.Plan.Problems().ShouldBeEmpty();
        ContractReader.Check(light.Message).ShouldBeEmpty();
        light.Message.Plan.Steps.Select(step => step.Input!.Value.GetProperty("n").GetInt32()).ShouldBe(Enumerable.Range(0, 40));
        light.Bodies.Count.ShouldBe(40);
        PlanHash.Of(LightSubmission.Of(large.Submit()).Message.Plan).ShouldBe(PlanHash.Of(light.Message.Plan));
    }

    [Theory]
    [InlineData(null, "stored-bodies.v1")]
    [InlineData("refund.v2", "stored-bodies.refund.v2")]
    public void Workers_of_earlier_releases_are_asked_for_a_contract_they_do_not_speak(string? planned, string asked)
    {
        var input = new BodyReference(new string('0', 64), 1).ToJson();

        BodyContract.Of(planned, Json("{}")).ShouldBe(planned);
        BodyContract.Of(planned, input).ShouldBe(asked);
        BodyContract.Planned(asked).ShouldBe(planned);
        BodyContract.SpokenBy("refund.v2").ShouldContain(asked);
        BodyContract.SpokenBy("refund.v1").Contains(asked).ShouldBe(planned is null);
        ContractReader
            .Check(
                new ExecuteStep
                {
                    RunId = Guid.CreateVersion7(),
                    StepId = "a",
                    Attempt = 1,
                    AgentType = "refund",
                    Contract = asked,
                    Input = input,
                    TimeoutMs = 1,
                }
            )
            .ShouldBeEmpty();
    }

    [Fact]
    public void A_member_that_would_look_like_a_reference_is_refused_by_name() =>
        Of(Step("a"), Step("b") with { InputFrom = new Dictionary<string, string> { [BodyReference.Member] = "a" } })
            .Problems()
            .ShouldHaveSingleItem()
            .Message.ShouldStartWith("the name is reserved");
}
