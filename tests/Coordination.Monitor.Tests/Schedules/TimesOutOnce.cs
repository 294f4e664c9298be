namespace Coordination.Monitor.Tests.Schedules;

/// <summary>Fails its first read as a database timeout does.</summary>
internal sealed class TimesOutOnce(ScheduleClock inner) : ScheduleClock(null!)
{
    private int reads;

    public override ValueTask<DateTimeOffset> NowAsync(CancellationToken cancellationToken) =>
        reads++ == 0 ? throw new TimeoutException { Source = "Npgsql" } : inner.NowAsync(cancellationToken);
}
