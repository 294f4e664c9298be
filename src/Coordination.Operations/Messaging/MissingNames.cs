namespace Coordination.Monitor;

/// <summary>Spaces out the questions for queues that do not exist, because the broker logs an error for each. It is not thread-safe.</summary>
internal sealed class MissingNames(TimeProvider clock)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private readonly Dictionary<string, (long At, int Doublings)> misses = new(StringComparer.Ordinal);

    /// <summary>Checks whether the name was missing too recently to ask again. The pause doubles with each miss, up to the given one.</summary>
    public bool IsRecent(string name, TimeSpan longestPause) =>
        misses.TryGetValue(name, out var miss) && clock.GetElapsedTime(miss.At) < Backoff.After(miss.Doublings, FirstPause, longestPause);

    public void Missed(string name) =>
        misses[name] = (clock.GetTimestamp(), misses.TryGetValue(name, out var miss) ? miss.Doublings + 1 : 0);

    public void Found(string name) => misses.Remove(name);
}
