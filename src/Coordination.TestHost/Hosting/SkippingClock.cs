using System.Globalization;
using Microsoft.Data.Sqlite;

namespace Coordination.TestHost;

/// <summary>Real time plus the time that was skipped. Its timers take real time.</summary>
internal sealed class SkippingClock : TimeProvider
{
    private long skippedTicks;

    public TimeSpan Skipped => new(Volatile.Read(ref skippedTicks));

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Skipped;

    public override long GetTimestamp() =>
        System.GetTimestamp() + (long)((Int128)Skipped.Ticks * TimestampFrequency / TimeSpan.TicksPerSecond);

    /// <summary>Does nothing if the time has come by itself, so it never skips over work that has become due meanwhile.</summary>
    public void SkipTo(DateTimeOffset time) => Interlocked.Add(ref skippedTicks, Math.Max(0, (time - GetUtcNow()).Ticks));

    /// <summary>Replaces <c>unixepoch</c> on one connection. The store's statements, views and triggers all take the time from it.</summary>
    public void AddTo(SqliteConnection connection) => connection.CreateFunction<object?>("unixepoch", UnixEpoch, isDeterministic: true);

    private object? UnixEpoch(object?[] arguments)
    {
        DateTimeOffset time;
        if (arguments is [] or ["now" or "subsec", ..])
        {
            time = GetUtcNow();
        }
        else if (!DateTimeOffset.TryParse(arguments[0] as string, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time))
        {
            return null;
        }

        return arguments is [.., "subsec"] ? time.ToUnixTimeMilliseconds() / 1000.0 : (object)time.ToUnixTimeSeconds();
    }
}
