using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Workers.Tests.Agents;

/// <summary>docs/guides/plans.md shows one plan twice, every member a plan can have, and plans that can run.</summary>
public sealed class The_page_about_plans
{
    private static readonly PlanBuilder[] Shown =
    [
        Plan.Named("report")
            .Step("sales", "reader", new { table = "sales" })
            .Step("stock", "reader", new { table = "stock" })
            .Step(
                "write",
                "writer",
                new { title = "Week 12" },
                after: ["stock"],
                inputFrom: new Dictionary<string, string> { ["rows"] = "sales#/rows" }
            ),
        Plan.Named("import")
            .Step(
                "load",
                "loader",
                timeout: TimeSpan.FromMinutes(2),
                retry: new RetryPolicy
                {
                    MaxAttempts = 5,
                    BaseDelayMs = 10_000,
                    MaxDelayMs = 60_000,
                }
            ),
        Plan.Named("trip")
            .Step("hotel", "hotels", new { nights = 2 }, compensateWith: "hotels")
            .Step("flight", "flights", new { to = "LIS" }, after: ["hotel"])
            .UndoneBy("flights", timeout: TimeSpan.FromMinutes(1), retry: new RetryPolicy { MaxAttempts = 5 })
            .Step("pay", "bank", new { cents = 41900 }, after: ["flight"], pivot: true)
            .Step("mail", "writer", inputFrom: new Dictionary<string, string> { ["receipt"] = "pay#/id" }),
        Plan.Named("sort")
            .Step(
                "read",
                "classifier",
                new { ticket = "T-17" },
                agents: 3,
                agreement: new AgreementPlan
                {
                    Policy = "answers",
                    Compare = "fields",
                    Fields = ["/category"],
                }
            )
            .Step("file", "archive", inputFrom: new Dictionary<string, string> { ["category"] = "read#/category" }),
        Plan.Named("refund")
            .Step(
                "pay",
                "bank",
                new { order = "A-4711", cents = 7999 },
                decision: new DecisionPlan
                {
                    Policy = "refund",
                    Question = "Refund at once?",
                    Allow = "refund",
                    Others = ["review"],
                    Flags = ["fraud"],
                }
            ),
    ];

    [Fact]
    public void Shows_in_JSON_what_it_shows_in_code()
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
    public void Shows_plans_that_can_run()
    {
        foreach (var plan in Shown.Select(builder => builder.Build()))
        {
            var agents = plan.Steps.Select(step => step.AgentType).ToList();

            PlanCheck.Check(plan, agents, new RunLimits()).Select(problem => problem.Message).ShouldBeEmpty();
        }
    }

    [Fact]
    public void Shows_the_code_of_this_class()
    {
        var code = Bare(File.ReadAllText(Here()));
        var blocks = Page().Split("```csharp\n")[1..].Select(rest => rest.Split("```")[0]).ToList();

        blocks.Count.ShouldBe(1 + Shown.Length);
        foreach (var block in blocks)
            code.ShouldContain(Bare(block), Case.Sensitive);
    }

    /// <summary>Without what a formatter decides: white space, and commas after the last of a list.</summary>
    private static string Bare(string code) =>
        string.Concat(code.Where(character => !char.IsWhiteSpace(character)))
            .Replace(",}", "}", StringComparison.Ordinal)
            .Replace(",]", "]", StringComparison.Ordinal);

    private static string Page() =>
        File.ReadAllText(Path.Combine(Path.GetDirectoryName(Here())!, "..", "..", "..", "docs", "guides", "plans.md"));

    private static string Here([CallerFilePath] string here = "") => here;
}
