using Coordination.Contracts;

namespace Coordination.Persistence;

/// <summary>
/// Stores messages that could not be handled or delivered, with the reason, until an operator resolves them. The resolution and the operator's
/// name are retained for <see cref="RetentionOptions.DeadLetters"/>.
/// </summary>
public interface IDeadLetters
{
    /// <summary>Parks a received message and settles its delivery, in a separate transaction. Idempotent per endpoint and message id while it is open.</summary>
    Task ParkAsync(ParkedMessage message, CancellationToken cancellationToken = default);

    /// <summary>Lists matching dead letters, newest first.</summary>
    Task<IReadOnlyList<DeadLetter>> ListAsync(LetterFilter filter, int limit, CancellationToken cancellationToken = default);

    /// <summary>Lists open dead letters, newest first.</summary>
    Task<IReadOnlyList<DeadLetter>> ListAsync(string? reason, Guid? groupId, int limit, CancellationToken cancellationToken = default) =>
        ListAsync(new LetterFilter { Reason = reason, GroupId = groupId }, limit, cancellationToken);

    /// <summary>Lists the ids of matching dead letters, oldest first, which is the order of a bulk retry.</summary>
    Task<IReadOnlyList<long>> IdsAsync(LetterFilter filter, int limit, CancellationToken cancellationToken = default);

    Task<DeadLetter?> FindAsync(long id, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends the message again with its original id, so that the inbox prevents committed work from being repeated. Returns false if the dead
    /// letter is not open. If the message fails again, it becomes a new dead letter.
    /// </summary>
    Task<bool> RetryAsync(long id, string by, CancellationToken cancellationToken = default);

    /// <summary>
    /// Creates a version with a new body, validated as an endpoint validates an incoming message. The message id stays the same, so any work
    /// already committed under that id is not repeated. Returns null if the dead letter is not open.
    /// </summary>
    Task<LetterEdit?> EditAsync(
        long id,
        byte[] body,
        string by,
        ContractLimits? limits = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Discards a dead letter. Returns false if it is not open.</summary>
    Task<bool> DiscardAsync(long id, string because, string by, CancellationToken cancellationToken = default);

    /// <summary>
    /// Counts a redelivery in a separate transaction before the handler runs, and returns the count so far. This limits the redeliveries of a
    /// poison message that crashes its process.
    /// </summary>
    Task<int> CountRedeliveryAsync(InboxKey key, CancellationToken cancellationToken = default);
}
