using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The table <c>run_message</c>. PostgreSQL is reached through functions that check the login, because teams have no right to the table. SQLite has
/// one writer and no logins, so the same rules run here.
/// </summary>
internal static class MessageTable
{
    /// <summary>Rolls back a take of a message that another step has read meanwhile.</summary>
    private const string Taken = "the message was read by another step";

    /// <summary>What <c>message_take</c> raises in that case.</summary>
    private const string NoDataFound = "P0002";

    /// <summary>Stores a message in the unit of work, and wakes the steps that wait for its name.</summary>
    /// <param name="work">The unit of work.</param>
    /// <param name="message">The message.</param>
    /// <param name="early">Whether to store it even if the run does not exist yet.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public static async Task<SendResult> SendAsync(IUnitOfWork work, NewMessage message, bool early, CancellationToken cancellationToken)
    {
        if (message.Bytes > MessageRules.MaxPayloadBytes)
        {
            return new SendResult(SendOutcome.TooLarge);
        }

        if (work.Dialect.IsSqlite)
        {
            return await SendToSqliteAsync(work, message, early, cancellationToken);
        }

        var results = await work.QueryAsync(
            new Statement(
                "SELECT outcome, is_repeat, was_read_at, was_problem, run_status "
                    + $"FROM {work.Dialect.Table("message_send")}(@run, @id, @name, @payload, @early, @by, @tenant)",
                Values(message, early)
            ),
            row => ReadResult(work.Dialect, row) with { Status = TextAt(row, 4) },
            cancellationToken
        );
        return results[0];
    }

    private static async Task<SendResult> SendToSqliteAsync(IUnitOfWork work, NewMessage message, bool early, CancellationToken token)
    {
        var sql = work.Dialect;
        var runs = await work.QueryAsync(
            new Statement(
                "SELECT COALESCE(joined_run_id, run_id), CASE WHEN ended_at IS NOT NULL THEN status END, tenant FROM own_run WHERE run_id = @run",
                ("run", message.RunId, ColumnKind.Uuid)
            ),
            row => (Id: sql.ReadGuid(row, 0), EndedAs: TextAt(row, 1), Tenant: row.GetString(2)),
            token
        );
        var (runId, endedAs, tenant) = runs is [var run, ..] ? run : (message.RunId, null, null);
        if (tenant is not null && tenant != (message.Tenant ?? tenant))
        {
            return new SendResult(SendOutcome.UnknownRun);
        }

        var (values, stored) = (
            Values(message with { RunId = runId }, early: tenant is null),
            tenant is null ? SendOutcome.Early : SendOutcome.Stored
        );
        var same = new Statement(
            $"SELECT CASE WHEN name = @name AND payload = @payload THEN '{stored}' ELSE '{SendOutcome.IdConflict}' END, TRUE, read_at, problem "
                + "FROM run_message WHERE run_id = @run AND id = @id",
            values
        );
        if (await work.QueryAsync(same, row => ReadResult(sql, row), token) is [var earlier])
        {
            return earlier;
        }

        if (endedAs is not null || (tenant is null && !early))
        {
            return new SendResult(endedAs is null ? SendOutcome.UnknownRun : SendOutcome.RunEnded) { Status = endedAs };
        }

        var insert = new Statement(
            $"""
            INSERT INTO run_message (run_id, id, name, bytes, sent_at, sent_by, tenant, early, payload)
            SELECT @run, @id, @name, @bytes, {sql.Now}, @by, @tenant, @early, @payload
            WHERE (SELECT count(*) < {MessageRules.MaxMessages} AND total(bytes) + @bytes <= {MessageRules.MaxBytesOfRun} FROM run_message WHERE run_id = @run)
            RETURNING EXISTS (SELECT 1 FROM sqlite_master WHERE name = 'effect_journal')
            """,
            [.. values, ("bytes", message.Bytes, ColumnKind.Int32)]
        );
        if (await work.QueryAsync(insert, row => row.GetBoolean(0), token) is not [var hasWorkers])
        {
            return new SendResult(SendOutcome.TooMany);
        }

        if (hasWorkers)
        {
            work.Execute(new WakeKey.Message(runId, message.Name).Wake(sql));
        }

        return new SendResult(stored);
    }

    /// <summary>Deletes a message that a host stored early for a run that never came.</summary>
    public static Statement Withdraw(SqlDialect sql, NewMessage message) =>
        new(
            $"DELETE FROM {sql.Table("run_message")} WHERE run_id = @run AND id = @id AND early AND tenant = @tenant "
                + $"AND NOT EXISTS (SELECT 1 FROM {sql.Table("run")} WHERE run_id = @run)",
            Values(message, early: true)
        );

    /// <summary>Finds the oldest unread message of a name, for a step that holds a claim in its run.</summary>
    public static async Task<StoredRunMessage?> NextAsync(IUnitOfWorkFactory units, StepClaim claim, string name)
    {
        var sql = units.Dialect;
        var query = new Statement(
            sql.IsSqlite
                ? "SELECT id, payload, sent_at FROM run_message WHERE run_id = @run AND name = @name AND read_at IS NULL ORDER BY seq LIMIT 1"
                : $"SELECT id, payload, sent_at FROM {sql.Table("message_next")}(@claim, @name)",
            ("run", claim.Command.RunId, ColumnKind.Uuid),
            ("claim", claim.Id, ColumnKind.Uuid),
            ("name", name, ColumnKind.Text)
        );
        var found = await units.QueryAsync(
            query,
            row => new StoredRunMessage(row.GetString(0), row.GetString(1), sql.ReadTime(row, 2)),
            CancellationToken.None
        );
        return found is [var next] ? next : null;
    }

    /// <summary>Marks a message as read. It must commit with the journal record that holds the message, and fails that commit if the message was read before.</summary>
    public static Statement Take(SqlDialect sql, StepClaim claim, MessageTake take) =>
        new(
            sql.IsSqlite
                ? $"UPDATE run_message SET read_at = {sql.Now}, read_by = @step, problem = @problem WHERE run_id = @run AND id = @id AND read_at IS NULL"
                : $"SELECT {sql.Table("message_take")}(@claim, @id, @problem)",
            ("run", claim.Command.RunId, ColumnKind.Uuid),
            ("step", claim.Command.StepId, ColumnKind.Text),
            ("claim", claim.Id, ColumnKind.Uuid),
            ("id", take.Id, ColumnKind.Text),
            ("problem", take.Problem, ColumnKind.Text)
        )
        {
            MustAffect = sql.IsSqlite ? Taken : null,
        };

    public static bool IsTaken(Exception error) => error is GuardFailedException { Guard: Taken } or DbException { SqlState: NoDataFound };

    private static StatementParameter[] Values(NewMessage message, bool early) =>
        [
            ("run", message.RunId, ColumnKind.Uuid),
            ("id", message.Id, ColumnKind.Text),
            ("name", message.Name, ColumnKind.Text),
            ("payload", message.Payload, ColumnKind.Text),
            ("early", early, ColumnKind.Bool),
            ("by", message.SentBy, ColumnKind.Text),
            ("tenant", message.Tenant, ColumnKind.Text),
        ];

    private static SendResult ReadResult(SqlDialect sql, DbDataReader row) =>
        new(row.GetString(0))
        {
            IsRepeat = row.GetBoolean(1),
            ReadAt = row.IsDBNull(2) ? null : sql.ReadTime(row, 2),
            Problem = TextAt(row, 3),
        };

    private static string? TextAt(DbDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);
}

/// <summary>An unread message. A team can store any text as its payload.</summary>
internal sealed record StoredRunMessage(string Id, string Payload, DateTimeOffset SentAt);
