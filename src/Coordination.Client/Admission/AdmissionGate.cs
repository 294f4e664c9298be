using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Applies the admission limits, in clients and in hosts:
/// <list type="number">
/// <item>The limits are cached, so a submission that none covers costs no statement.</item>
/// <item>A client takes the slots in the commit of the submission, which therefore counts before a host has seen it.</item>
/// <item>The host takes the slots that a submission lacks or that only a team vouches for, or rejects it.</item>
/// </list>
/// </summary>
internal sealed class AdmissionGate(IUnitOfWorkFactory units, TimeProvider time)
{
    /// <summary>Every process applies a changed limit within this time.</summary>
    public static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RecordEvery = TimeSpan.FromSeconds(1);

    private readonly AdmissionStore store = AdmissionStore.Of(units.Dialect);
    private readonly Lock gate = new();
    private readonly Dictionary<string, (long RecordedAt, int Unrecorded)> refusals = new(StringComparer.Ordinal);
    private volatile Reading? last;

    /// <summary>Whether the limits are read with their numbers of runs at once, which only a host may do.</summary>
    public bool IsOfHost { get; init; }

    public static AdmissionQuery<T> In<T>(IUnitOfWork work) => (query, read, token) => work.QueryAsync(query, read, token).AsTask();

    /// <summary>Returns the bounds of a submission.</summary>
    /// <param name="request">The submission.</param>
    /// <param name="within">The application's transaction, if any. It may hold the pool's last connection, so the limits are read through it.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async ValueTask<IReadOnlyList<AdmissionBound>> BoundsAsync(
        AdmissionRequest request,
        AdmissionQuery<AdmissionLimit>? within,
        CancellationToken cancellationToken
    ) => AdmissionRules.BoundsOf(request, await LimitsAsync(within, cancellationToken));

    /// <summary>Returns the cached limits. <paramref name="within"/> is as in <see cref="BoundsAsync"/>.</summary>
    public async ValueTask<IReadOnlyList<AdmissionLimit>> LimitsAsync(
        AdmissionQuery<AdmissionLimit>? within,
        CancellationToken cancellationToken
    )
    {
        var reading = last;
        if (reading is not { Limits.IsCompletedSuccessfully: true } || !IsFresh(reading))
        {
            reading = within is null ? SharedReading() : new Reading(time.GetTimestamp(), ReadAsync(within, cancellationToken));
            await (within is null ? reading.Limits.WaitAsync(cancellationToken) : reading.Limits);
            last = within is null ? last : reading;
        }

        return await reading.Limits;
    }

    /// <summary>Takes a slot of each bound. After a refusal, the caller must roll back or store a rejection, which frees the slots taken so far.</summary>
    /// <param name="query">The transaction of the submission.</param>
    /// <param name="request">The submission.</param>
    /// <param name="bounds">Its bounds.</param>
    /// <param name="mayLock">False in the application's transaction, which may stay open and must not block other submitters.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <returns>The refusal, or null if the submission is admitted.</returns>
    public async Task<AdmissionException?> TakeAsync(
        AdmissionQuery<string> query,
        AdmissionRequest request,
        IReadOnlyList<AdmissionBound> bounds,
        bool mayLock,
        CancellationToken cancellationToken
    )
    {
        var sql = units.Dialect;
        foreach (var bound in bounds)
        {
            foreach (var statement in store.Take(request, bound, mayLock))
            {
                if (
                    await query(statement.For(sql), sql.ByName(row => row.Text("verdict")), cancellationToken)
                    is [not AdmissionStore.Admitted and var verdict]
                )
                {
                    return verdict == AdmissionStore.Spending
                        ? AdmissionRules.TooMuchSpent(bound, time.GetUtcNow())
                        : AdmissionRules.TooManyRuns(bound);
                }
            }
        }

        return null;
    }

    /// <summary>Counts a refusal. Once a second for each limit, it returns a statement that records the refusals since the last one for the monitor.</summary>
    public Statement? Count(AdmissionException refusal)
    {
        AdmissionMetrics.Shared.Refused(refusal);
        lock (gate)
        {
            var isDue = !refusals.TryGetValue(refusal.LimitId, out var known) || time.GetElapsedTime(known.RecordedAt) >= RecordEvery;
            refusals[refusal.LimitId] = isDue ? (time.GetTimestamp(), 0) : (known.RecordedAt, known.Unrecorded + 1);
            return isDue ? store.Refused(refusal.LimitId, known.Unrecorded + 1).For(units.Dialect) : null;
        }
    }

    /// <summary>Counts a refusal whose transaction has been rolled back.</summary>
    public async Task RecordAsync(AdmissionException refusal, CancellationToken cancellationToken)
    {
        try
        {
            await (Count(refusal) is { } record ? units.ExecuteAsync(record, cancellationToken) : Task.CompletedTask);
        }
        catch (Exception error) when (Unavailability.Is(error))
        {
            // The caller needs the refusal, not this error.
        }
    }

    private bool IsFresh(Reading reading) => time.GetElapsedTime(reading.StartedAt) < Fresh;

    /// <summary>Concurrent submissions share one query.</summary>
    private Reading SharedReading()
    {
        lock (gate)
        {
            return last is { Limits: { IsFaulted: false, IsCanceled: false } } known && IsFresh(known)
                ? known
                : last = new Reading(time.GetTimestamp(), ReadAsync(units.QueryAsync, CancellationToken.None));
        }
    }

    private async Task<IReadOnlyList<AdmissionLimit>> ReadAsync(AdmissionQuery<AdmissionLimit> query, CancellationToken cancellationToken)
    {
        try
        {
            var limits = IsOfHost ? AdmissionStore.WholeLimits : store.Limits;
            return await query(limits.For(units.Dialect), units.Dialect.ByName(AdmissionStore.ReadLimit), cancellationToken);
        }
        catch (DbException error)
            when (!Unavailability.Is(error) && (units.Dialect.IsMissingTable(error) || DatabaseSetup.FaultOf(error) is not null))
        {
            // The schema is older than this client or hosts no runs. The submission itself reports a missing right, but not a refused login if it
            // gets a connection that is already open.
            return [];
        }
    }

    private sealed record Reading(long StartedAt, Task<IReadOnlyList<AdmissionLimit>> Limits);
}
