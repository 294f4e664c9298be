using Coordination.Faults.Checker;

namespace Coordination.Faults.Budgets;

/// <summary>The invariants of budgets and of the ledger. Pure.</summary>
internal static class BudgetChecks
{
    /// <summary>The ledger's name for the model of a call that has neither a charge nor an outcome.</summary>
    private const string Unnamed = "model@1";

    private static readonly (string Name, Func<Axes, string?> Key)[] Groupings =
    [
        ("day", axes => axes.Day),
        ("tenant", axes => axes.Tenant),
        ("team", axes => axes.Team),
        ("agent type", axes => axes.AgentType),
        ("owner", axes => axes.Owner),
        ("requester", axes => axes.Requester),
        ("model", axes => axes.Model),
        ("all axes", axes => axes.ToString()),
    ];

    public static IReadOnlyList<Violation> Check(BudgetEvidence evidence)
    {
        var paid = Paid(evidence);
        return [.. Limits(evidence), .. Balances(evidence, paid), .. Sums(evidence, paid)];
    }

    private static IEnumerable<Violation> Limits(BudgetEvidence evidence)
    {
        foreach (var state in evidence.States.Where(one => one.Spent + one.Reserved > one.Limit).DistinctBy(one => (one.Id, one.Limit)))
            yield return new("BKP-03", $"a budget was above its limit: {state}");
        foreach (var bill in evidence.Bills.Where(one => one.Usd > one.Limit))
            yield return new("BKP-03", $"the provider's bill was above the limit: {bill}");
        foreach (var call in evidence.Calls.Where(one => Agents.IsCovered(one.AgentType) && !one.WasCharged))
            yield return new("BKP-03", $"a covered call was not charged: {call}");
    }

    private static IEnumerable<Violation> Balances(BudgetEvidence evidence, List<PaidCall> paid)
    {
        foreach (var budget in evidence.Final)
        {
            var sum = paid.Where(call => Agents.Under(budget.Id).Contains(call.Axes.AgentType)).Sum(call => call.Cost.Usd);
            if (budget.Reserved != 0)
                yield return new("BKP-14", $"money is still reserved: {budget}");
            if (budget.Spent != sum)
                yield return new("BKP-03", $"the journal adds up to {sum}, not to {budget}");
            if (evidence.Bills.FirstOrDefault(bill => bill.BudgetId == budget.Id && bill.Usd > budget.Spent) is { } higher)
                yield return new("BKP-14", $"the budget has counted {budget.Spent}, less than {higher}");
        }

        if (evidence.UnusedCharges.Count(isKept => isKept) is > 0 and var kept)
            yield return new("BKP-14", $"{kept} charges without an intent are not void");
    }

    private static IEnumerable<Violation> Sums(BudgetEvidence evidence, List<PaidCall> paid) =>
        Groupings
            .SelectMany(by =>
                Differences(
                    $"spend by {by.Name}",
                    paid.Select(call => (by.Key(call.Axes) ?? "none", call.Cost)),
                    evidence.Spend.Select(row => (by.Key(row.Axes) ?? "none", row.Cost))
                )
            )
            .Concat(
                Differences(
                    "the cost of run",
                    paid.SelectMany(call => ScopesOf(call.RunId, evidence.Sources[call.RunId]).Select(scope => (scope, call.Cost))),
                    evidence.RunCosts.Select(row => ($"{row.Key.Run} {row.Key.Scope}", row.Value))
                )
            );

    /// <summary>The suite's trees are one level deep.</summary>
    private static string[] ScopesOf(Guid id, Source source) =>
        [$"{id} own", $"{id} total", $"{source.Root.RunId} chain", .. source.Parent is { } parent ? new[] { $"{parent} total" } : []];

    private static IEnumerable<Violation> Differences(
        string what,
        IEnumerable<(string Key, Cost Cost)> journal,
        IEnumerable<(string Key, Cost Cost)> ledger
    )
    {
        var (expected, actual) = (journal.ToLookup(one => one.Key, one => one.Cost), ledger.ToLookup(one => one.Key, one => one.Cost));
        return expected
            .Concat(actual)
            .Select(group => group.Key)
            .Distinct()
            .Where(key => Cost.Sum(expected[key]) != Cost.Sum(actual[key]))
            .Select(key => new Violation(
                "REG-08",
                $"{what} {key} is {Cost.Sum(actual[key])}, but the journal has {Cost.Sum(expected[key])}"
            ));
    }

    /// <summary>A refused request costs nothing. A call that was cut off costs its estimate, or an unknown amount if no budget covered it.</summary>
    private static List<PaidCall> Paid(BudgetEvidence evidence) =>
        [
            .. from call in evidence.Calls
            where call is not { Usd: 0, Tokens: null }
            let source = evidence.Sources[call.RunId]
            let cost = call is { Usd: { } usd, Tokens: { } tokens } ? new Cost(usd, tokens, Calls: 1)
            : Agents.IsCovered(call.AgentType) ? Tariff.Estimate(source.Model, evidence.IsStrict && Agents.OfPlan.Contains(call.AgentType))
            : new Cost(0, 0, Calls: 1, Unknown: 1)
            let model = cost.Unknown > 0 ? Unnamed : source.Model
            select new PaidCall(
                call.RunId,
                new Axes(
                    call.Day,
                    source.Root.Tenant,
                    Team: null,
                    call.AgentType,
                    Agents.OwnerOf(call.AgentType),
                    source.Root.Requester,
                    model
                ),
                cost
            ),
        ];

    private sealed record PaidCall(Guid RunId, Axes Axes, Cost Cost);
}
