using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Workers.Tests.Agents;

/// <summary>docs/reference/plans.md shows a plan as JSON, every member a plan can have, and a plan that can run.</summary>
public sealed class The_page_about_plans
{
    public sealed record Hold(string Order);

    public sealed record Payment(long Cents);

    public sealed record Mail(string Receipt);

    public sealed record Receipt(string Id);

    [Fact]
    public void Shows_the_JSON_that_the_builder_writes()
    {
        var refund = Plan.Named("refund")
            .Within(TimeSpan.FromDays(2))
            .Step("hold", "ledger", new { order = "A-4711" }, compensateWith: "ledger")
            .Step("pay", "bank", new { cents = 7999 }, after: ["hold"], timeout: TimeSpan.FromMinutes(5), pivot: true)
            .Step("mail", "writer", inputFrom: new Dictionary<string, string> { ["receipt"] = "pay#/id" }, optional: true)
            .Build();

        var shown = Page().Split("```json plan\n")[1].Split("```")[0];

        JsonNode.DeepEquals(JsonNode.Parse(shown), JsonNode.Parse(ContractJson.Serialize(refund))).ShouldBeTrue();
    }

    [Fact]
    public void Explains_every_member_of_a_plan_and_of_a_step()
    {
        var members = typeof(RunPlan).GetProperties().Concat(typeof(PlanStep).GetProperties());

        foreach (
            var member in members.Select(member => char.ToLowerInvariant(member.Name[0]) + member.Name[1..]).Where(name => name != "steps")
        )
            Page().ShouldContain($"`{member}`");
    }

    [Fact]
    public void Shows_a_plan_that_can_run()
    {
        var plan = Plan.Named("refund").Within(TimeSpan.FromDays(2));
        plan.AddStep("hold", Agents.Ledger, new Hold("A-4711"), new() { Compensate = true });
        var pay = plan.AddStep("pay", Agents.Bank, new Payment(7999), new() { After = ["hold"], Pivot = true });
        plan.AddStep("mail", Agents.Writer, () => new Mail(pay.Output.Id), new() { Optional = true });

        var shown = plan.Build();
        var agents = shown.Steps.Select(step => step.AgentType).ToList();

        PlanCheck.Check(shown, agents, new RunLimits()).Select(problem => problem.Message).ShouldBeEmpty();
    }

    private static string Page() =>
        File.ReadAllText(Path.Combine(Path.GetDirectoryName(Here())!, "..", "..", "..", "docs", "reference", "plans.md"));

    private static string Here([CallerFilePath] string here = "") => here;

    private static class Agents
    {
        public static AgentContract<Hold, Receipt> Ledger { get; } = new("ledger");
        public static AgentContract<Payment, Receipt> Bank { get; } = new("bank");
        public static AgentContract<Mail, Receipt> Writer { get; } = new("writer");
    }
}
