using Coordination.Contracts.V1;

namespace Coordination.Workers.Tests;

public sealed class PlanBuilderTests
{
    [Fact]
    public void A_step_depends_on_what_it_names_and_on_what_its_input_comes_from()
    {
        RunPlan plan = Plan.Named("triage")
            .Step("read", "reader", new { TicketId = 7 })
            .Step("score", "scorer")
            .Step(
                "write",
                "writer",
                after: ["score"],
                inputFrom: new Dictionary<string, string> { ["text"] = "read#/text", ["score"] = "score" },
                compensateWith: "writer",
                pivot: true
            )
            .Within(TimeSpan.FromMinutes(2));
        plan.DeadlineMs.ShouldBe(120_000);
        plan.Steps[0].Input!.Value.GetRawText().ShouldBe("""{"ticketId":7}""");
        plan.Steps[0].DependsOn.ShouldBeNull();
        plan.Steps[2].DependsOn.ShouldBe(["score", "read"]);
        plan.Steps[2].Compensation!.AgentType.ShouldBe("writer");
        plan.Steps[2].Pivot.ShouldBe(true);
    }

    [Fact]
    public void Undoing_has_time_and_tries_of_its_own()
    {
        var tries = new RetryPolicy { MaxAttempts = 20 };
        RunPlan plan = Plan.Named("order")
            .Step("hold", "bank", new { Cents = 5 })
            .UndoneBy("clerk", new { Why = "gone" }, TimeSpan.FromMinutes(1), tries)
            .Step("pay", "bank");
        var undoing = plan.Steps[0].Compensation!;
        (undoing.AgentType, undoing.Input!.Value.GetRawText(), undoing.TimeoutMs).ShouldBe(("clerk", """{"why":"gone"}""", 60_000));
        undoing.Retry.ShouldBe(tries);
        plan.Steps[1].Compensation.ShouldBeNull();
        Should.Throw<InvalidOperationException>(() => Plan.Named("order").UndoneBy("clerk")).Message.ShouldContain("call AddStep first");
    }
}
