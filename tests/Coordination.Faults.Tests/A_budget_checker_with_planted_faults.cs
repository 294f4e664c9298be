using Coordination.Faults.Budgets;

namespace Coordination.Faults.Tests;

/// <summary>The checker accepts a clean run, and reports each single fault in it.</summary>
public sealed class A_budget_checker_with_planted_faults
{
    private const string Id = "agent:spender/month";
    private const string Day = "2026-01-01";
    private static readonly Submission Run = new(Guid.NewGuid(), "acme", "ana");
    private static readonly Axes Axes = new(Day, "acme", Team: null, "spender", "support", "ana", Tariff.Small);

    /// <summary>One answer for 500, and one call that was cut off and counts with its estimate of 606.</summary>
    private static readonly Cost Total = new(Usd: 1_106, Tokens: 856, Calls: 2, Estimated: 1);

    private static readonly BudgetEvidence Clean = new()
    {
        Sources = new Dictionary<Guid, Source> { [Run.RunId] = new(Run, Parent: null, Tariff.Small) },
        Calls = [Call(500, 400), Call(null, null), Call(0, null)],
        States = [new(Id, Limit: 1_200, Spent: 500, Reserved: 700)],
        Final = [new(Id, Limit: 1_200, Spent: 1_106, Reserved: 0)],
        Bills = [new(Id, Limit: 1_200, Usd: 1_000)],
        UnusedCharges = [false],
        Spend = [(Axes, Total)],
        RunCosts = Scopes("own", "total", "chain"),
    };

    private static readonly Dictionary<string, BudgetEvidence> Planted = new(StringComparer.Ordinal)
    {
        ["a budget was above"] = Clean with { States = [new(Id, 1_200, 500, 701)] },
        ["bill was above"] = Clean with { Bills = [new(Id, 999, 1_000)] },
        ["was not charged"] = Clean with { Calls = [.. Clean.Calls, Call(0, null) with { WasCharged = false }] },
        ["still reserved"] = Clean with { Final = [new(Id, 1_200, 1_106, 1)] },
        ["adds up to"] = Clean with { Final = [new(Id, 1_200, 1_105, 0)] },
        ["less than"] = Clean with { Bills = [new(Id, 1_200, 1_107)] },
        ["not void"] = Clean with { UnusedCharges = [true] },
        ["spend by requester"] = Clean with { Spend = [(Axes with { Requester = "bo" }, Total)] },
        ["spend by day"] = Clean with { Spend = [(Axes, Total with { Estimated = 0 })] },
        ["the cost of run"] = Clean with { RunCosts = Scopes("own", "total") },
    };

    public static TheoryData<string> Faults => [.. Planted.Keys];

    [Fact]
    public void Finds_nothing_in_a_clean_run() => BudgetChecks.Check(Clean).ShouldBeEmpty();

    [Theory]
    [MemberData(nameof(Faults))]
    public void Reports(string fault) =>
        BudgetChecks.Check(Planted[fault]).ShouldContain(found => found.What.Contains(fault, StringComparison.Ordinal));

    private static ModelCall Call(long? usd, long? tokens) => new(Run.RunId, "spender", Day, WasCharged: true, usd, tokens);

    private static Dictionary<(Guid, string), Cost> Scopes(params string[] scopes) =>
        scopes.ToDictionary(scope => (Run.RunId, scope), _ => Total);
}
