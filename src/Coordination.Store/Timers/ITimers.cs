namespace Coordination.Persistence;

/// <summary>Pending timers: outbox rows with a due time in the future.</summary>
public interface ITimers
{
    /// <summary>Timers in order of due time, optionally of one group.</summary>
    Task<IReadOnlyList<PendingTimer>> ListAsync(Guid? groupId, int limit, CancellationToken cancellationToken = default);

    /// <summary>Cancels a timer. Returns false if it has fired or does not exist. Inside a transaction, use <see cref="IUnitOfWork.CancelTimer"/>.</summary>
    Task<bool> CancelAsync(Guid token, CancellationToken cancellationToken = default);

    /// <summary>Reschedules a timer relative to the database's current time. Returns false if it has fired or does not exist.</summary>
    Task<bool> MoveAsync(Guid token, TimeSpan delay, CancellationToken cancellationToken = default);
}

/// <summary>A timer not due yet.</summary>
public sealed record PendingTimer(Guid Token, DateTimeOffset DueAt, string MessageType, string Destination, Guid? GroupId);
