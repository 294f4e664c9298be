namespace Coordination.Operations;

/// <summary>
/// Durations counted in buckets that are the same for ever, four to each doubling: counts of any points in time can be added up, and a percentile of the sum is right to a
/// tenth. Pure.
/// </summary>
internal static class DurationBuckets
{
    private const double PerDoubling = 4;

    /// <summary>The bucket of a duration; 0 is less than a millisecond.</summary>
    public static int BucketOf(long milliseconds) => milliseconds < 1 ? 0 : 1 + (int)(PerDoubling * Math.Log2(milliseconds));

    /// <summary>So many of a hundred took no longer; null: nothing was counted.</summary>
    public static long? Percentile(IReadOnlyDictionary<int, long> counts, int percent)
    {
        var rank = (counts.Values.Sum() * percent + 99) / 100;
        foreach (var (bucket, count) in counts.OrderBy(one => one.Key))
        {
            rank -= count;
            if (rank <= 0)
                return MiddleOf(bucket);
        }
        return null;
    }

    private static long MiddleOf(int bucket) => bucket == 0 ? 0 : (long)Math.Round(Math.Pow(2, (bucket - 0.5) / PerDoubling));
}
