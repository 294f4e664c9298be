using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>The stops as this process knows them: never older than a second where somebody asks.</summary>
internal sealed class KnownStops(StopStore store, TimeProvider time) : IMovedDeadlines, IDisposable
{
    /// <summary>So long after a stop is stored every process knows of it that asks.</summary>
    public static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private volatile Known known = new([], DateTimeOffset.MinValue, long.MinValue);
    private readonly SemaphoreSlim reading = new(1, 1);

    /// <summary>As last read.</summary>
    public IReadOnlyList<FleetStop> Stops => known.Stops;

    /// <summary>The database clock at the last look.</summary>
    public DateTimeOffset ReadAt => known.ReadAt;

    /// <summary>The database clock as reckoned since the last look.</summary>
    private DateTimeOffset Now => known.ReadAt + time.GetElapsedTime(known.Timestamp);

    /// <summary>The stop that holds this work up, as far as is known here.</summary>
    public FleetStop? Holding(string places) => known.Stops.Count == 0 ? null : StopRules.Holding(known.Stops, places, Now);

    /// <summary>Whether a stop is not over, as far as is known here.</summary>
    public bool IsInForce(Guid id) => known.Stops.Any(stop => stop.Id == id && stop.IsInForce(Now));

    /// <summary>Whether one has ended after this time, as far as is known here.</summary>
    public bool HasEndedSince(DateTimeOffset time) =>
        known.Stops.Any(stop => stop.Until is { } over && over > time && over <= known.ReadAt);

    /// <summary>How often this process has seen a stop end, whoever looked.</summary>
    public int Ends { get; private set; }

    public async ValueTask<IReadOnlyList<FleetStop>> GetAsync(CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(known.Timestamp) >= Fresh || known.Timestamp == long.MinValue)
        {
            await RefreshAsync(Fresh, cancellationToken);
        }

        return known.Stops;
    }

    /// <summary>
    /// How long the work has stood still since then, by the database clock. What is known here may be old, because the process was frozen; without the database it has to do.
    /// </summary>
    public async Task<TimeSpan> StoodAsync(string places, DateTimeOffset since)
    {
        try
        {
            await GetAsync(CancellationToken.None);
        }
        catch (Exception)
        {
            // Whoever asks must go on.
        }

        return StopRules.Stood(known.Stops, places, since, Now);
    }

    /// <summary>Which stops covered it a message does not tell: all of them may have.</summary>
    async ValueTask<TimeSpan> IMovedDeadlines.SinceAsync(DateTimeOffset since, CancellationToken cancellationToken) =>
        StopRules.Stood(await GetAsync(cancellationToken), since, Now);

    /// <summary>Reads them anew, unless somebody has in the meantime.</summary>
    /// <param name="old">How old they may be now; zero: they are read after this call.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task RefreshAsync(TimeSpan old, CancellationToken cancellationToken) => Detached.Invoke(() => ReadAsync(old, cancellationToken));

    private async Task ReadAsync(TimeSpan old, CancellationToken cancellationToken)
    {
        var called = time.GetTimestamp();
        await reading.WaitAsync(cancellationToken);
        try
        {
            if (known.Timestamp != long.MinValue && time.GetElapsedTime(known.Timestamp, called) < old)
            {
                return;
            }

            var (before, asked) = (known, time.GetTimestamp());
            var (now, stops) = await store.ReadIfThereAsync(cancellationToken);
            known = new Known(stops, now, asked);
            if (before.Stops.Any(stop => stop.IsInForce(before.ReadAt) && !stops.Any(one => one.Id == stop.Id && one.IsInForce(now))))
            {
                Ends++;
            }
        }
        finally
        {
            reading.Release();
        }
    }

    public void Dispose() => reading.Dispose();

    private sealed record Known(IReadOnlyList<FleetStop> Stops, DateTimeOffset ReadAt, long Timestamp);
}
