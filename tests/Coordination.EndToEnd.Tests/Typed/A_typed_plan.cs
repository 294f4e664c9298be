using System.Linq.Expressions;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Typed;

public sealed class A_typed_plan
{
    private readonly PlanBuilder plan = Plan.Named("settle");
    private readonly StepHandle<Receipt> pay;

    public A_typed_plan() => pay = plan.AddStep("pay", Agents.Payer, new("c1", 500), new() { Compensate = true });

    [Fact]
    public void Is_the_plan_that_names_and_pointers_give()
    {
        plan.AddStep("book", Agents.Ledger, () => new("c1", pay.Output.Cents, pay.Output.Id) { Lines = pay.Output.Lines });

        var byNames = Plan.Named("settle")
            .Step("pay", "payer", new { claim = "c1", cents = 500 }, compensateWith: "payer", contract: "payer.v1")
            .Step(
                "book",
                "ledger",
                new { claim = "c1" },
                inputFrom: new Dictionary<string, string>
                {
                    ["cents"] = "pay#/cents",
                    ["receiptId"] = "pay#/ref~1no",
                    ["lines"] = "pay#/lines",
                },
                contract: "ledger.v1"
            );
        Json(OmittedInput.RemovedFrom(plan.Build()) with { InheritDeadline = null }).ShouldBe(Json(byNames));
        PlanHash.Of(plan).ShouldBe(PlanHash.Of(byNames));
    }

    [Fact]
    public void Wires_an_item_of_a_list_and_a_whole_output()
    {
        var book = plan.AddStep("book", Agents.Ledger, () => new("c1", 1, pay.Output.Lines[2]));
        plan.AddStep("copy", Agents.Ledger, () => book.Output, new() { After = [pay] });

        var steps = plan.Build().Steps;
        steps[1].InputFrom!["receiptId"].ShouldBe("pay#/lines/2");
        steps[2].InputFrom!.Values.ShouldBe(["book#/claim", "book#/cents", "book#/receiptId", "book#/currency", "book#/lines"]);
        steps[2].DependsOn.ShouldBe(["pay", "book"]);
    }

    [Fact]
    public void Refuses_a_wiring_that_a_plan_cannot_express()
    {
        var foreign = Plan.Named("other").AddStep("pay", Agents.Payer, new("c2", 1));

        Refusal(() => new("c1", pay.Output.Cents * 100, "r")).ShouldContain("for 'cents', a plan can copy a member");
        Refusal(() => new("c1", (byte)pay.Output.Cents, "r")).ShouldContain("cannot compute");
        Refusal(() => new("c1", 1, "r") { Lines = new List<string> { pay.Output.Id } }).ShouldContain("nest");
        Refusal(() => new("c1", pay.Output.Lines.Count, "r")).ShouldContain("Count is not always a member");
        Refusal(() => new("c1", 1, pay.Output.Secret)).ShouldContain("Secret is not always a member");
        Refusal(() => new("c1", 1, foreign.Output.Id)).ShouldContain("belongs to another plan");
        Should
            .Throw<InvalidOperationException>(() => plan.AddStep("book", Agents.Ledger, new("c1", 1, pay.Output.Id)))
            .Message.ShouldContain("in the lambda of AddStep");
        plan.Build().Steps.Count.ShouldBe(1);
    }

    [Fact]
    public void Omits_only_the_members_that_the_agent_restores()
    {
        InputOf(Agents.Payer, new("c1", 0)).ShouldBe("""{"claim":"c1","cents":0}""");
        InputOf(Agents.Payer, new("c1", 0, Copies: 0) { Note = "n" }).ShouldBe("""{"claim":"c1","cents":0,"copies":0,"note":"n"}""");
        InputOf(new AgentContract<Letter, Letter>("mailer"), new() { Language = null }).ShouldBe("""{"language":null}""");
    }

    [Fact]
    public void Writes_a_default_that_a_lock_or_a_decision_needs()
    {
        var decision = new DecisionPlan
        {
            Policy = "p",
            Question = "Pay?",
            Allow = "yes",
            Others = ["no"],
        };
        plan.AddStep("book", Agents.Ledger, () => new("c1", 1, pay.Output.Id));
        plan.Locks("fx/{/currency}").AddStep("again", Agents.Payer, new("c1", 1), new() { Decision = decision });

        var steps = plan.Build().Steps;
        $"{steps[1].Input}".ShouldBe("""{"claim":"c1","cents":1,"currency":"EUR"}""");
        $"{steps[2].Input}".ShouldBe("""{"claim":"c1","cents":1,"copies":1,"note":null}""");
    }

    [Fact]
    public void Refuses_an_input_of_which_the_agent_would_get_only_a_part() =>
        Should
            .Throw<ArgumentException>(() => InputOf(new AgentContract<Letter, Letter>("mailer"), new Parcel(500)))
            .Message.ShouldContain("would not receive '/grams'");

    private string Refusal(Expression<Func<Booking>> input) =>
        Should.Throw<ArgumentException>(() => plan.AddStep("book", Agents.Ledger, input)).Message;

    private static string InputOf<TInput, TOutput>(AgentContract<TInput, TOutput> agent, TInput input) =>
        PlanBuilder.Of(agent, input).Build().Steps[0].Input!.Value.GetRawText();

    private static string Json(RunPlan built) => JsonSerializer.Serialize(built, ContractJson.Options);

    public sealed record Parcel(int Grams) : Letter;

    public record Letter
    {
        public string? Language { get; init; } = "en";
    }
}
