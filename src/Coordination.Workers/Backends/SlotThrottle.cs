namespace Coordination.Workers;

/// <summary>
/// Withholds an agent type's slots while more of its calls wait for a backend than the process has permits. Steps that the backend could not serve then stay
/// stored for any worker, where their timeouts do not run. Its owner's lock guards it.
/// </summary>
internal sealed class SlotThrottle(string backend)
{
    /// <summary>The throttle stays on for this long after the last wait, so that stored steps start gradually.</summary>
    private static readonly TimeSpan Lingers = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Slots, DateTimeOffset> waitedAt = [];

    public void Adjust(IEnumerable<BackendCall> waiting, int? permits, DateTimeOffset now)
    {
        var counts = waiting.Select(call => call.Request.Slots).OfType<Slots>().CountBy(slots => slots).ToDictionary();
        foreach (var slots in counts.Keys.Union(waitedAt.Keys).ToList())
        {
            var count = counts.GetValueOrDefault(slots);
            if (count > 0 || now - waitedAt[slots] < Lingers)
            {
                waitedAt[slots] = count > 0 ? now : waitedAt[slots];
                slots.Throttle(backend, Math.Max(1, permits ?? slots.Occupied - count) - count);
            }
            else
            {
                waitedAt.Remove(slots);
                slots.Throttle(backend, null);
            }
        }
    }
}
