using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>
/// Provides the database's time without a query per call. It synchronizes with the database every 30 seconds, so a wrong clock on one machine affects no decision.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DatabaseClock(IUnitOfWorkFactory units, TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan Validity = TimeSpan.FromSeconds(30);
    private readonly SemaphoreSlim measuring = new(1, 1);
    private Reading? reading;

    /// <summary>Returns the database's current time, accurate to one network round trip.</summary>
    public async ValueTask<DateTimeOffset> NowAsync(CancellationToken cancellationToken = default)
    {
        if (Known() is { } known)
        {
            return known;
        }

        await measuring.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // Another caller may have read the time while this one waited.
            if (Known() is { } measured)
            {
                return measured;
            }

            var rows = await units
                .QueryAsync(new Statement($"SELECT {units.Dialect.Now}"), r => units.Dialect.ReadTime(r, 0), cancellationToken)
                .ConfigureAwait(false);
            reading = new Reading(rows[0], clock.GetTimestamp());
            return rows[0];
        }
        finally
        {
            measuring.Release();
        }
    }

    /// <summary>Returns the time using the caller's connection. Callers that each hold one and wait for a second could deadlock the pool.</summary>
    public async ValueTask<DateTimeOffset> NowWithinAsync(IUnitOfWork work, CancellationToken cancellationToken)
    {
        if (Known() is { } known)
        {
            return known;
        }

        var rows = await work.QueryAsync(new Statement($"SELECT {units.Dialect.Now}"), r => units.Dialect.ReadTime(r, 0), cancellationToken)
            .ConfigureAwait(false);
        reading = new Reading(rows[0], clock.GetTimestamp());
        return rows[0];
    }

    private DateTimeOffset? Known() =>
        reading is { } fresh && clock.GetElapsedTime(fresh.At) is var age && age < Validity ? fresh.Time + age : null;

    public void Dispose() => measuring.Dispose();

    private sealed record Reading(DateTimeOffset Time, long At);
}
