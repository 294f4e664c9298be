namespace Coordination.Client;

/// <summary>Marks a cost as inexact, in the detail of a call's outcome. The ledger's trigger and the monitor search for these sentences, so they must not change.</summary>
internal static class CostNotes
{
    public const string AtLeast = "The cost is a lower bound.";
    public const string About = "The cost is approximate.";

    /// <summary>An SQL aggregate that counts the records of the journal whose cost is unknown, wholly or in part.</summary>
    public const string CountUnknown = $"count(CASE WHEN cost_micro_usd IS NULL OR detail LIKE '%{AtLeast}%' THEN 1 END)";

    /// <summary>Returns the cost of one outcome as a sum.</summary>
    public static Workers.Spend SpendOf(long? microUsd, string? detail) =>
        new(microUsd ?? 0, 0, 1, microUsd is null || Has(detail, AtLeast) ? 1 : 0, Has(detail, About) ? 1 : 0);

    private static bool Has(string? detail, string note) => detail?.Contains(note, StringComparison.Ordinal) is true;
}
