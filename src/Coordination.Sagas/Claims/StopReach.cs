using Coordination.Workers;

namespace Coordination.Sagas.Claims;

/// <summary>Work that a stop can pause: a run or a ballot.</summary>
internal sealed record StoppableWork
{
    public required string Tenant { get; init; }

    /// <summary>The agent types that it needs.</summary>
    public required IEnumerable<string> AgentTypes { get; init; }

    /// <summary>The run, or the run that waits for the ballot.</summary>
    public required Guid RunId { get; init; }
    public required Guid TransactionId { get; init; }

    /// <summary>The ids under which its claims are stored: those of the run and the ballots it waits for, or that of the ballot.</summary>
    public required IEnumerable<Guid> ClaimedAs { get; init; }

    /// <summary>The time up to which its pauses are already accounted for.</summary>
    public required DateTimeOffset Since { get; init; }
}

/// <summary>
/// Determines which stops cover a piece of work. It needs no query if no stop was in force since the last check. Tenant, agent types and runs come from the work, and
/// owners from the registry. Tool and model scopes, including those of child runs, are known only once such a call was paused.
/// </summary>
internal sealed class StopReach(KnownStops known, StopStore store, PausedWork held, TimeProvider time) : IDisposable
{
    private readonly Cached<IReadOnlyDictionary<string, string>> owners = new(time, TimeSpan.FromSeconds(5), store.OwnersAsync);

    /// <summary>Returns the stops since the work's last accounted pause, with all its scopes; null if there were no stops.</summary>
    /// <param name="work">The work.</param>
    /// <param name="isTimeUp">Whether its deadline may have passed. If so, the cache is bypassed, so that a call paused a moment ago counts.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async ValueTask<ReachingStops?> OfAsync(StoppableWork work, bool isTimeUp, CancellationToken cancellationToken)
    {
        var all = await known.GetAsync(cancellationToken);
        if (all.Count == 0 || StopRules.Since(all, work.Since).ToList() is not [_, ..] stops)
            return null;
        var scopes = StopScopes.Of(work.Tenant, work.AgentTypes, work.RunId, work.TransactionId);
        if (stops.Any(stop => StopScopes.IsOwner(stop.Covers)))
        {
            var ownerOf = await owners.GetAsync(cancellationToken);
            scopes += StopScopes.Lines(
                work.AgentTypes.Select(type => ownerOf.GetValueOrDefault(type)).OfType<string>().Select(StopScopes.Owner)
            );
        }
        // Read outside the unit of work, because a read inside would exclude it from the group commit.
        if (!stops.TrueForAll(stop => StopRules.Covers(stop, scopes)))
            scopes += string.Concat(
                isTimeUp
                    ? await held.NowAsync([.. work.ClaimedAs], cancellationToken)
                    : await held.CachedAsync([.. work.ClaimedAs], cancellationToken)
            );
        return new ReachingStops(stops, scopes);
    }

    public void Dispose() => owners.Dispose();
}

/// <summary>The stops that may have paused a piece of work.</summary>
/// <param name="Stops">The stops.</param>
/// <param name="Scopes">The work's stop scopes.</param>
internal sealed record ReachingStops(IReadOnlyList<FleetStop> Stops, string Scopes)
{
    /// <summary>Whether the work is paused now.</summary>
    public bool AreInForce(DateTimeOffset now) => Holding(now) is not null;

    /// <summary>Returns the stop that pauses the work, or null if none does.</summary>
    public FleetStop? Holding(DateTimeOffset now) => StopRules.Holding(Stops, Scopes, now);

    public TimeSpan PauseDuration(DateTimeOffset from, DateTimeOffset to) => StopRules.PauseDuration(Stops, Scopes, from, to);
}
