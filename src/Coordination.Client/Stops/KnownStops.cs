namespace Coordination.Client;

/// <summary>This process's cache of stops. It is refreshed on request when it is older than one second.</summary>
internal sealed class KnownStops(StopStore store, TimeProvider time) : IMovedDeadlines, IDisposable
{
    /// <summary>The maximum age of the cache: every process that asks sees a stop this long after it was stored.</summary>
    public static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private volatile Known known = new([], DateTimeOffset.MinValue, long.MinValue);
    private readonly SemaphoreSlim reading = new(1, 1);

    /// <summary>The stops as of the last refresh.</summary>
    public IReadOnlyList<FleetStop> Stops => known.Stops;

    /// <summary>The database clock at the last refresh.</summary>
    public DateTimeOffset ReadAt => known.ReadAt;

    /// <summary>The database clock, extrapolated from the last refresh.</summary>
    private DateTimeOffset Now => known.ReadAt + time.GetElapsedTime(known.Timestamp);

    /// <summary>Returns the cached stop that pauses work with these scopes, if any.</summary>
    public FleetStop? Holding(string scopes) => known.Stops.Count == 0 ? null : StopRules.Holding(known.Stops, scopes, Now);

    /// <summary>Whether the stop is in force according to the cache.</summary>
    public bool IsInForce(Guid id) => known.Stops.Any(stop => stop.Id == id && stop.IsInForce(Now));

    /// <summary>Whether any cached stop ended after the given time.</summary>
    public bool HasEndedSince(DateTimeOffset time) =>
        known.Stops.Any(stop => stop.Until is { } over && over > time && over <= known.ReadAt);

    /// <summary>The number of refreshes, by any caller, in which this process saw a stop end.</summary>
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
    /// Returns how long the work was paused since the given time. It refreshes the cache, which is stale after a process freeze, and uses it as it is on failure.
    /// </summary>
    public async Task<TimeSpan> PauseDurationAsync(string scopes, DateTimeOffset since)
    {
        try
        {
            await GetAsync(CancellationToken.None);
        }
        catch (Exception)
        {
            // The caller must continue, so use the cached stops.
        }

        return StopRules.PauseDuration(known.Stops, scopes, since, Now);
    }

    /// <summary>A message does not reveal which stops covered it, so count all of them.</summary>
    async ValueTask<TimeSpan> IMovedDeadlines.SinceAsync(DateTimeOffset since, CancellationToken cancellationToken) =>
        StopRules.PauseDuration(await GetAsync(cancellationToken), since, Now);

    /// <summary>Reloads the stops, unless another caller has done so recently enough.</summary>
    /// <param name="old">The acceptable age of the cache. Zero forces a read that starts after this call.</param>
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
