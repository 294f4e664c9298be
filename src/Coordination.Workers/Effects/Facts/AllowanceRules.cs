using System.Text;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// Sums the amounts of guarded effects. An allowance is named by a fact's kind, the pointer of one limit, and one value for each pointer that must be
/// equal. An effect counts against every fact that has one of its allowances, so neither a list nor a second copy of the fact gives it more. Pure.
/// </summary>
internal static class AllowanceRules
{
    /// <summary>A fact whose lists have more combinations allows nothing.</summary>
    private const int MaxAllowances = 1_000;

    /// <summary>Only the largest of the facts that match one call are recorded.</summary>
    private const int MaxFacts = 20;

    /// <summary>Returns a call's share of each limit. A value that is no amount, which only an operator can approve, counts as nothing.</summary>
    public static Share[] TakenBy(RequiredFact required, JsonElement arguments)
    {
        return SharesOf(
            required,
            pointer => ValuesOf(required.Equal, pointer),
            pointer => Sum(ValuesOf(required.AtMost, pointer).Select(value => FactRules.AmountOf(value) ?? 0))
        );

        IEnumerable<JsonElement> ValuesOf(IDictionary<string, string> conditions, string pointer) =>
            conditions.Where(one => one.Value == pointer).SelectMany(one => FactRules.ValuesOf(arguments, one.Key));
    }

    /// <summary>Returns the limits of each fact that would permit the call if it were the only one.</summary>
    public static Share[][] LimitsOf(RequiredFact required, JsonElement arguments, IEnumerable<JsonElement> facts) =>
        Largest(
            facts
                .Where(fact => FactRules.Mismatch(required, arguments, [fact]) is null)
                .Select(fact =>
                    SharesOf(
                        required,
                        pointer => FactRules.Elements(JsonPointer.Find(fact, pointer)!.Value),
                        pointer => FactRules.AmountOf(JsonPointer.Find(fact, pointer)!.Value)!.Value
                    )
                )
        );

    /// <summary>Selects the facts whose limits are recorded.</summary>
    public static Share[][] Largest(IEnumerable<Share[]> facts) =>
        [
            .. facts
                .Where(limits => limits.Length <= MaxAllowances && limits[0].Allowances.Length <= MaxAllowances)
                .DistinctBy(limits => JsonSerializer.Serialize(limits))
                .OrderByDescending(limits => limits[0].Amount)
                .Take(MaxFacts),
        ];

    /// <summary>Whether one fact has enough left of each limit. An effect may be listed several times, and counts once.</summary>
    public static bool Fits(Share[] taken, Share[][] facts, IReadOnlyList<(string Key, Share Share)> earlier) =>
        facts.Any(limits => limits.Zip(taken).All(pair => pair.Second.Amount <= Left(pair.First, earlier)));

    private static decimal Left(Share limit, IEnumerable<(string Key, Share Share)> earlier)
    {
        var allowances = limit.Allowances.ToHashSet(StringComparer.Ordinal);
        var counted = earlier.Where(one => allowances.Overlaps(one.Share.Allowances)).DistinctBy(one => one.Key);
        return limit.Amount - Sum(counted.Select(one => one.Share.Amount));
    }

    private static Share[] SharesOf(RequiredFact required, Func<string, IEnumerable<JsonElement>> valuesAt, Func<string, decimal> amountAt)
    {
        List<string[]> combinations =
        [
            [required.Kind],
        ];
        foreach (var pointer in Pointers(required.Equal))
        {
            var values = valuesAt(pointer).Select(TextOf).Distinct().Order(StringComparer.Ordinal).ToList();
            combinations =
            [
                .. combinations.SelectMany(_ => values, string[] (before, value) => [.. before, pointer, value]).Take(MaxAllowances + 1),
            ];
        }

        return
        [
            .. Pointers(required.AtMost)
                .Select(limit => new Share(
                    [.. combinations.Select(parts => EffectKey.Of("", Guid.Empty, limit, "allowance", parts))],
                    amountAt(limit)
                )),
        ];
    }

    private static IEnumerable<string> Pointers(IDictionary<string, string> conditions) =>
        conditions.Values.Distinct().Order(StringComparer.Ordinal);

    /// <summary>Two sources may list one id as a number and as a string.</summary>
    public static string TextOf(JsonElement value) => Encoding.UTF8.GetString(CanonicalForms.Of(value)[0]).Trim('"');

    private static decimal Sum(IEnumerable<decimal> amounts) =>
        amounts.Aggregate(0m, (sum, amount) => amount >= decimal.MaxValue - sum ? decimal.MaxValue : sum + amount);
}
