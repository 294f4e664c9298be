using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>The relay's operations on the outbox table. All times are on the database's clock.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IOutboxStore
{
    /// <summary>
    /// Claims up to <paramref name="limit"/> due rows by moving their due time one <paramref name="lease"/> ahead. Two claims never return the same row
    /// while the lease runs; of an ordered group only a gap-free head is returned, in id order. Safe from any number of processes.
    /// </summary>
    Task<IReadOnlyList<OutboxRow>> ClaimDueAsync(int limit, TimeSpan lease, CancellationToken cancellationToken);

    /// <summary>
    /// Claims rows for the given endpoints only, regardless of older due rows, including rows postponed by a process that could not send them.
    /// It returns at most the first row of an ordered group. It scans all due rows, so it is not for routine use.
    /// </summary>
    Task<IReadOnlyList<OutboxRow>> ClaimDueForAsync(
        IReadOnlyCollection<string> endpoints,
        int limit,
        TimeSpan lease,
        CancellationToken cancellationToken
    ) => Task.FromResult<IReadOnlyList<OutboxRow>>([]);

    /// <summary>Time until the next row is due (zero or less: now); null when the table is empty. It may be shorter while an old transaction blocks vacuum.</summary>
    Task<TimeSpan?> NextDueAsync(CancellationToken cancellationToken);

    /// <summary>Checks whether the group has a pending ordered row that is older than the given id.</summary>
    Task<bool> HasOlderAsync(Guid groupId, long id, CancellationToken cancellationToken);

    /// <summary>Removes delivered rows.</summary>
    Task DeleteAsync(IReadOnlyList<long> ids, CancellationToken cancellationToken);

    /// <summary>Marks rows as handed over in embedded mode. They remain until the receiver commits, and become due again only after a crash or lease expiry.</summary>
    Task HandedOverAsync(IReadOnlyList<long> ids, TimeSpan lease, CancellationToken cancellationToken);

    /// <summary>
    /// Records a failed delivery and makes the rows due again after <paramref name="delay"/>. If <paramref name="counts"/> is true, it
    /// increments their attempt count (an unreachable broker does not count).
    /// </summary>
    Task PostponeAsync(IReadOnlyList<long> ids, string error, TimeSpan delay, bool counts, CancellationToken cancellationToken);

    /// <summary>Moves a row to the dead letters, in one transaction.</summary>
    Task ParkAsync(long id, string reason, string detail, CancellationToken cancellationToken);

    /// <summary>At startup in embedded mode, makes all rows that the previous process handed over due now, and returns their number. Timers keep their time.</summary>
    Task<int> RecoverHandedOverAsync(CancellationToken cancellationToken);

    /// <summary>Returns statistics for health checks and metrics.</summary>
    Task<OutboxFigures> FiguresAsync(CancellationToken cancellationToken);
}

/// <summary>
/// Outbox statistics, exact while the table has at most 5,000 rows. Beyond that they are the database's estimates, and with more than 5,000
/// timers the backlog omits messages that are due later than the first 5,000 rows.
/// </summary>
/// <param name="Backlog">The number of rows other than pending timers.</param>
/// <param name="Timers">Timers not due yet.</param>
/// <param name="OldestDue">How long the oldest due row waits; zero when none is due. Always exact.</param>
/// <param name="Dead">The number of open dead letters.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OutboxFigures(long Backlog, long Timers, TimeSpan OldestDue, long Dead)
{
    /// <summary>Whether the database is read-only, as a standby or by an administrator's setting.</summary>
    public bool IsReadOnly { get; init; }

    internal DateTimeOffset? FirstDueAt { get; init; }

    internal VacuumBlocker? Blocker { get; init; }

    /// <summary>Compares the public members.</summary>
    public bool Equals(OutboxFigures? other) =>
        other is not null
        && (Backlog, Timers, OldestDue, Dead, IsReadOnly) == (other.Backlog, other.Timers, other.OldestDue, other.Dead, other.IsReadOnly);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Backlog, Timers, OldestDue, Dead, IsReadOnly);
}
