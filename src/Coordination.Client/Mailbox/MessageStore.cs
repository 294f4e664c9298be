using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The messages to runs, in the table <c>run_message</c>.</summary>
internal abstract class MessageStore
{
    /// <summary>Rolls back a take of a message that another step has read meanwhile.</summary>
    protected const string Taken = "the message was read by another step";

    private static readonly MessageStore Postgres = new PostgresMessageStore();
    private static readonly MessageStore Sqlite = new SqliteMessageStore();

    public static MessageStore Of(SqlDialect sql) => sql.IsSqlite ? Sqlite : Postgres;

    /// <summary>Whether a commit failed because of <see cref="Take"/>. PostgreSQL's function raises <c>no_data_found</c>.</summary>
    public static bool IsTaken(Exception error) => error is GuardFailedException { Guard: Taken } or DbException { SqlState: "P0002" };

    /// <summary>Deletes a message that a host stored early for a run that never came.</summary>
    public static Sql Withdraw(NewMessage message) =>
        $"""
            DELETE FROM coordination.run_message WHERE run_id = {message.RunId} AND id = {message.Id} AND early AND tenant = {message.Tenant}
              AND NOT EXISTS (SELECT 1 FROM coordination.run WHERE run_id = {message.RunId})
            """;

    /// <summary>Stores a message in the unit of work, and wakes the steps that wait for its name.</summary>
    /// <param name="work">The unit of work.</param>
    /// <param name="message">The message.</param>
    /// <param name="early">Whether to store it even if the run does not exist yet.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public Task<SendResult> SendAsync(IUnitOfWork work, NewMessage message, bool early, CancellationToken cancellationToken) =>
        message.Bytes > MessageRules.MaxPayloadBytes
            ? Task.FromResult(new SendResult(SendOutcome.TooLarge))
            : StoreAsync(work, message, early, cancellationToken);

    /// <summary>Finds the oldest unread message of a name, for a step that holds a claim in its run.</summary>
    public async Task<StoredRunMessage?> NextAsync(IUnitOfWorkFactory units, StepClaim claim, string name)
    {
        var found = await units.QueryAsync(
            Next(claim, name),
            row => new StoredRunMessage(row.Text("id"), row.Text("payload"), row.Time("sent_at")),
            CancellationToken.None
        );
        return found is [var next] ? next : null;
    }

    /// <summary>Marks a message as read. It must commit with the journal record that holds the message, and fails that commit if the message was read before.</summary>
    public abstract Statement Take(SqlDialect sql, StepClaim claim, MessageTake take);

    protected abstract Task<SendResult> StoreAsync(IUnitOfWork work, NewMessage message, bool early, CancellationToken cancellationToken);

    protected abstract Sql Next(StepClaim claim, string name);
}

/// <summary>An unread message. A team can store any text as its payload.</summary>
internal sealed record StoredRunMessage(string Id, string Payload, DateTimeOffset SentAt);
