namespace Coordination.Client;

/// <summary>Reads the notes that mark a cost as inexact, in the detail of a call's outcome.</summary>
internal static class CostNotes
{
    /// <summary>Returns the cost of one outcome as a sum.</summary>
    public static Workers.Spend SpendOf(long? microUsd, string? detail)
    {
        var isUnknown = microUsd is null || JournalKind.HasNote(detail, JournalKind.CostIsLowerBound);
        var isApproximate = JournalKind.HasNote(detail, JournalKind.CostIsApproximate);
        return new(microUsd ?? 0, 0, 1, isUnknown ? 1 : 0, isApproximate ? 1 : 0);
    }
}
