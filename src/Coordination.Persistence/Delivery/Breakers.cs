using System.Collections.Concurrent;

namespace Coordination.Persistence;

/// <summary>
/// A circuit breaker per destination, so that a full or missing queue costs an occasional attempt instead of one per message, and delays no other queue. A breaker opens
/// after <see cref="FailuresToOpen"/> consecutive failures, and allows one probe after each pause. The probe closes it or doubles the pause.
/// </summary>
internal sealed class Breakers(TimeProvider clock, TimeSpan firstPause)
{
    /// <summary>Failures in a row that open a breaker.</summary>
    public const int FailuresToOpen = 3;

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<string, Breaker> breakers = new(StringComparer.Ordinal);

    /// <summary>The destinations whose breaker is open.</summary>
    public IEnumerable<string> Open => breakers.Where(pair => !pair.Value.IsClosed).Select(pair => pair.Key);

    /// <summary>Returns null if a message may be sent now, or else the time to wait. An open breaker returns null once per pause, for the probe.</summary>
    public TimeSpan? Wait(string destination)
    {
        if (!breakers.TryGetValue(destination, out var breaker))
        {
            return null;
        }

        lock (breaker)
        {
            if (breaker.IsClosed)
            {
                return null;
            }

            var left = breaker.Pause - clock.GetElapsedTime(breaker.Since);
            if (left > TimeSpan.Zero)
            {
                return left;
            }

            // This caller is the probe. Later callers wait for another pause.
            (breaker.Since, breaker.IsProbed) = (clock.GetTimestamp(), true);
            return null;
        }
    }

    public void Succeeded(string destination)
    {
        if (breakers.TryGetValue(destination, out var breaker))
        {
            lock (breaker)
            {
                breaker.Failures = 0;
                breaker.IsClosed = true;
            }

            breakers.TryRemove(destination, out _);
        }
    }

    /// <summary>Records a failure. Returns true if it opened the breaker.</summary>
    /// <param name="destination">The destination that failed.</param>
    /// <param name="longestPause">The maximum pause between probes, or null for 30 seconds.</param>
    public bool Failed(string destination, TimeSpan? longestPause = null)
    {
        var longest = longestPause ?? LongestPause;
        var breaker = breakers.GetOrAdd(destination, _ => new Breaker());
        lock (breaker)
        {
            breaker.Failures++;
            if (breaker.Failures < FailuresToOpen)
            {
                return false;
            }

            var opened = breaker.IsClosed;
            if (!opened && !breaker.IsProbed)
            {
                // This message was sent before the breaker opened. One outage must not double the pause many times.
                return false;
            }

            (breaker.IsClosed, breaker.IsProbed) = (false, false);
            breaker.Pause = opened ? firstPause : Backoff.After(1, breaker.Pause, longest);
            breaker.Since = clock.GetTimestamp();
            return opened;
        }
    }

    private sealed class Breaker
    {
        public int Failures { get; set; }

        public bool IsClosed { get; set; } = true;

        /// <summary>Whether a probe is in flight.</summary>
        public bool IsProbed { get; set; }

        public TimeSpan Pause { get; set; }

        public long Since { get; set; }
    }
}
