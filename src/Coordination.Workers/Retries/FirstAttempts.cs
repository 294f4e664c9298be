namespace Coordination.Workers;

/// <summary>
/// Counts this process's first attempts that are not stored yet, by backend and ten-second bucket. Counts older than the window are dropped, so that
/// a day of successful calls does not allow a retry storm.
/// </summary>
internal sealed class FirstAttempts(TimeProvider time)
{
    private const int MaxBackends = 1_000;
    private readonly Lock gate = new();
    private readonly Dictionary<string, SortedDictionary<long, long>> backends = new(StringComparer.Ordinal);
    private readonly long start = time.GetTimestamp();

    public void Count(string backend, int times = 1) => Add(backend, Slot, times);

    /// <summary>Removes and returns a backend's counts, each with its age in buckets.</summary>
    public IReadOnlyList<(int SlotsAgo, long Count)> Take(string backend)
    {
        lock (gate)
        {
            var now = Slot;
            return backends.Remove(backend, out var slots)
                ? [.. slots.Where(slot => slot.Key > now - Slots).Select(slot => ((int)(now - slot.Key), slot.Value))]
                : [];
        }
    }

    public void GiveBack(string backend, IReadOnlyList<(int SlotsAgo, long Count)> counted)
    {
        foreach (var (slotsAgo, count) in counted)
        {
            Add(backend, Slot - slotsAgo, count);
        }
    }

    private static long Slots => (long)(RetryRules.Window / RetryRules.Slot);

    private long Slot => (long)(time.GetElapsedTime(start) / RetryRules.Slot);

    private void Add(string backend, long slot, long count)
    {
        lock (gate)
        {
            if (!backends.TryGetValue(backend, out var slots))
            {
                if (backends.Count >= MaxBackends)
                {
                    // Backend names built from data could grow without limit. Dropping the counts only makes retries rarer.
                    backends.Clear();
                }

                backends.Add(backend, slots = []);
            }

            slots[slot] = slots.GetValueOrDefault(slot) + count;
            while (slots.Count > Slots)
            {
                slots.Remove(slots.Keys.First());
            }
        }
    }
}
