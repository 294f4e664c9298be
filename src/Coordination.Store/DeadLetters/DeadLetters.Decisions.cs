using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Store;

/// <summary>
/// The operator's actions: retry, edit and discard. Each settles an open dead letter and records the operator and the time. The update is
/// guarded by the state, so only one of two concurrent operators succeeds. The stored message itself never changes.
/// </summary>
internal sealed partial class DeadLetters
{
    private const string NotOpen = "The dead letter is not open.";

    public async Task<bool> RetryAsync(long id, string by, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        if (await FindAsync(id, cancellationToken) is not { State: LetterState.Open } letter)
        {
            return false;
        }

        await using var work = units.Create();
        Retry(work, letter.Id, letter.Message, by);
        return await IsCommittedAsync(work, cancellationToken);
    }

    /// <summary>Retries as part of a unit of work, whose commit throws <see cref="GuardFailedException"/> if the dead letter is no longer open.</summary>
    public void Retry(IUnitOfWork work, long id, OutgoingMessage message, string by)
    {
        work.Execute(Settle(id, LetterState.Retried, by, because: null).For(sql) with { MustAffect = NotOpen });
        // Reset the redelivery count, or the first redelivery would park the message again.
        work.Execute($"DELETE FROM coordination.redelivery WHERE message_id = {message.MessageId}");
        if (!sql.IsEmbedded && message.Headers.GetValueOrDefault(Team.Header) is { } team && Team.IsLogin(team))
        {
            work.Execute(AsRowOf(team, id, message));
            return;
        }

        // A manual retry is sent immediately, so the original deadline and group ordering no longer apply.
        work.Send(message with { ExpiresAt = null, Ordered = false });
    }

    /// <summary>Stores the message as an outbox row of its team, so that a host checks its destination again before it publishes it.</summary>
    private static Sql AsRowOf(string team, long id, OutgoingMessage message) =>
        $"""
            INSERT INTO coordination.outbox (message_id, group_id, message_type, destination, endpoint, content_type, body, mandatory, meta,
                written_by, due_at, created_at, ordered, attempts)
            SELECT message_id, group_id, message_type, destination, endpoint, content_type, {message.Body}, mandatory,
                {MessageMeta.Write(message)}, {team}, {Sql.Now}, {Sql.Now}, FALSE, 0
            FROM coordination.dead_letter WHERE id = {id}
            """;

    /// <summary>Discards as part of a unit of work, whose commit throws <see cref="GuardFailedException"/> if the dead letter is no longer open.</summary>
    public void Discard(IUnitOfWork work, long id, string because, string by) =>
        work.Execute(Settle(id, LetterState.Discarded, by, because).For(sql) with { MustAffect = NotOpen });

    /// <summary>Validates a new body and returns its problems, if any.</summary>
    public static IReadOnlyList<Problem> Check(DeadLetter letter, byte[] body, ContractLimits? limits = null) =>
        MessageCheck
            .Read(letter.Message.Headers.GetValueOrDefault, letter.Message.MessageId.ToString("D"), body, limits ?? ContractLimits.Default)
            .Problems;

    /// <summary>Creates a version with a new body inside a unit of work. Returns null if the dead letter is no longer open.</summary>
    public async Task<long?> EditAsync(IUnitOfWork work, long id, byte[] body, string by, CancellationToken cancellationToken)
    {
        await CallerContext.Leave();
        var settled = await work.QueryAsync(
            $"{Settle(id, LetterState.Superseded, by, because: null)} RETURNING id",
            _ => true,
            cancellationToken
        );
        if (settled.Count == 0)
        {
            return null;
        }

        var edited = (await work.QueryAsync(Copy(id, body), row => row.Long("id"), cancellationToken))[0];
        work.Execute($"UPDATE coordination.dead_letter SET replaced_by = {edited} WHERE id = {id}");
        return edited;
    }

    public async Task<LetterEdit?> EditAsync(
        long id,
        byte[] body,
        string by,
        ContractLimits? limits = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        if (await FindAsync(id, cancellationToken) is not { State: LetterState.Open } letter)
        {
            return null;
        }

        if (Check(letter, body, limits) is [_, ..] problems)
        {
            return new LetterEdit(null, problems);
        }

        await using var work = units.Create(alone: true);
        var edited = await EditAsync(work, id, body, by, cancellationToken);
        return edited is not null && await IsCommittedAsync(work, cancellationToken) ? new LetterEdit(edited, []) : null;
    }

    public async Task<bool> DiscardAsync(long id, string because, string by, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await units.ExecuteAsync(Settle(id, LetterState.Discarded, by, because), cancellationToken) > 0;
    }

    private static Sql Settle(long id, string state, string by, string? because) =>
        $"""
            UPDATE coordination.dead_letter SET state = {state}, settled_at = {Sql.Now}, settled_by = {by}, settled_because = {because}
            WHERE id = {id} AND state = {Open}
            """;

    private Sql Copy(long id, byte[] body)
    {
        Sql same = $"""
            direction, endpoint, reason, detail, attempts, failures, message_id, group_id, message_type, destination, content_type, meta,
            mandatory, expires_at{Sql.If(sql.HasRoles, $", written_by")}
            """;
        return $"""
            INSERT INTO coordination.dead_letter ({same}, parked_at, state, replaces, body)
            SELECT {same}, {Sql.Now}, {Open}, id, {body} FROM coordination.dead_letter WHERE id = {id} RETURNING id
            """;
    }

    private static async Task<bool> IsCommittedAsync(IUnitOfWork work, CancellationToken cancellationToken)
    {
        try
        {
            await work.CommitAsync(cancellationToken);
            return true;
        }
        catch (GuardFailedException)
        {
            return false;
        }
    }
}
