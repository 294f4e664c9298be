namespace Coordination.Store;

/// <summary>
/// Decides when a daily inbox partition can be emptied. The buckets form a ring (<see cref="InboxBucket"/>), so each must be empty before it is reused.
/// </summary>
internal static class InboxDays
{
    /// <summary>The number of future buckets that may already be in use, because fast clocks create ids with future dates.</summary>
    private const int Ahead = 2;

    /// <summary>The age in days at which a bucket is about to be reused.</summary>
    private const int Overdue = InboxBucket.Days - Ahead - 4;

    /// <summary>The longest retention that needs no deleting row by row.</summary>
    public static readonly TimeSpan LongestKeep = TimeSpan.FromDays(Overdue - 1);

    /// <summary>Returns a bucket's age in days. The buckets of the coming days are almost a full ring old.</summary>
    public static int Age(int bucket, long today) =>
        (int)((((today - bucket + 1) % InboxBucket.Days) + InboxBucket.Days) % InboxBucket.Days);

    /// <summary>Returns the buckets whose messages have expired, assuming they were handled on the day their ids were created.</summary>
    public static IEnumerable<int> Past(long today, TimeSpan keep)
    {
        var first = Math.Min((int)Math.Min(Math.Ceiling(keep.TotalDays), InboxBucket.Days) + 1, Overdue);
        for (var age = first; age < InboxBucket.Days - Ahead; age++)
        {
            yield return InboxBucket.OfDay(today - age);
        }
    }

    /// <summary>
    /// Chooses the cleanup for a bucket with <paramref name="old"/> expired rows, counted up to the batch size plus one. Emptying succeeds only
    /// if few rows were received later. Otherwise the bucket waits, and its expired rows are deleted once it is overdue.
    /// </summary>
    public static DayCare Care(long old, int batch) =>
        old == 0 ? DayCare.None
        : old <= batch ? DayCare.Delete
        : DayCare.Empty;

    /// <summary>Checks whether a bucket that has too many recent rows to be emptied must now be cleaned row by row.</summary>
    public static bool IsOverdue(int bucket, long today) => Age(bucket, today) >= Overdue;
}

/// <summary>The cleanup that a daily inbox partition needs.</summary>
internal enum DayCare
{
    None,
    Delete,
    Empty,
}
