namespace Coordination.Client;

/// <summary>Judges a worker instance by the time since its last announcement.</summary>
internal static class Heartbeats
{
    /// <summary>Assumed for an instance that announces no interval.</summary>
    private const long DefaultIntervalMs = 30_000;

    /// <summary>Announcements pass through the outbox, the broker and a host. A short delay there must not make a frequent announcer look dead.</summary>
    private const long MinIntervalMs = 10_000;

    /// <summary>An instance is alive for three of its intervals.</summary>
    public static bool IsAlive(TimeSpan silence, long? intervalMs) =>
        silence.TotalMilliseconds <= 3.0 * Math.Max(intervalMs ?? DefaultIntervalMs, MinIntervalMs);

    /// <summary>The silence after which an instance has missed an announcement and has probably stopped.</summary>
    public static TimeSpan OverdueAfter(long? intervalMs) =>
        TimeSpan.FromMilliseconds(Math.Max(intervalMs ?? DefaultIntervalMs, DefaultIntervalMs) * 4 / 3);
}
