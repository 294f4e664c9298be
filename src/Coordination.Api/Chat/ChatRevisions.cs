using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>
/// Regenerates and edits. Both drop a turn and the later ones from the history, and send the message as a new turn. A message's id identifies
/// one turn forever, so the new turn stores it with the number of the turn that it replaces.
/// </summary>
internal sealed partial class ChatRevisions(IUnitOfWorkFactory units)
{
    private const string Mark = " (replaces turn ";
    private const int MaxId = 170;

    private readonly AuditTrail audit = new(units);

    /// <summary>Returns the id under which the page knows a stored message.</summary>
    public static string PageIdOf(string stored) => Suffix().Replace(stored, "");

    /// <summary>Returns the id under which to send a user's message, and what drops the turns that it replaces in the commit that stores it.</summary>
    /// <exception cref="ToolRefusal">The message cannot be replaced. The drop throws it too, if one of those turns must stay.</exception>
    public async Task<(string Id, Func<IUnitOfWork, Task>? Drop)> PrepareAsync(
        CallerConversation conversation,
        UiRequest request,
        JsonElement input,
        CancellationToken cancellationToken
    )
    {
        var id = ToolConversations.Checked(request.MessageId, "A message's id", 200);
        if (await FindAsync(conversation, id, cancellationToken) is not { } turn)
            return (id, null);
        var revises =
            request.Regenerates || (request.IsNamed && InputIdentity.Of(JsonElement.Parse(turn.Input)) != InputIdentity.Of(input));
        if (!revises)
            return turn.IsDropped
                ? throw Kept("The message was replaced by a regeneration or an edit. Load the messages again.")
                : (turn.MessageId, null);
        if (id.Length > MaxId)
            throw Kept($"Only a message with an id of up to {MaxId} characters can be regenerated or edited.");
        var next = $"{id}{Mark}{turn.Latest})";
        // The turn is dropped already if an earlier one was edited.
        return (
            next,
            turn.IsDropped ? null : work => DropAsync(work, conversation, turn, next, onlyIfLast: !request.IsNamed, cancellationToken)
        );
    }

    /// <summary>Returns the turn that the chat shows for a message, or else its last one.</summary>
    private async Task<Turn?> FindAsync(CallerConversation conversation, string id, CancellationToken cancellationToken)
    {
        var (tenant, agentType, key) = conversation.Stored;
        if (await TurnsAsync($"t.message_id = {id}") is not [var first])
            return null;
        var prefix = id + Mark;
        List<Turn> all =
        [
            first,
            .. await TurnsAsync($"t.number > {first.Number} AND substr(t.message_id, 1, length({prefix})) = {prefix}"),
        ];
        return (all.Find(turn => !turn.IsDropped) ?? all[^1]) with { Latest = all[^1].Number };

        Task<IReadOnlyList<Turn>> TurnsAsync(Sql condition) =>
            units.QueryAsync(
                $"""
                SELECT c.id, t.number, t.run_id, t.message_id, t.input, t.dropped
                FROM coordination.conversation c JOIN coordination.conversation_turn t ON t.conversation_id = c.id
                WHERE c.tenant = {tenant} AND c.team = '' AND c.agent_type = {agentType} AND c.key = {key} AND {condition}
                ORDER BY t.number
                """,
                row => new Turn(
                    row.Id("id"),
                    row.Int("number"),
                    row.Id("run_id"),
                    row.Text("message_id"),
                    row.Text("input"),
                    row.Bool("dropped")
                ),
                cancellationToken
            );
    }

    private async Task DropAsync(
        IUnitOfWork work,
        CallerConversation conversation,
        Turn first,
        string next,
        bool onlyIfLast,
        CancellationToken cancellationToken
    )
    {
        if (conversation.Tool.Plan.Steps[0].Records is { Count: > 0 })
            throw Kept("The agent's turns can change shared records, so they cannot be replaced. Send a new message.");
        Sql areReplaced = $"conversation_id = {first.ConversationId} AND number >= {first.Number} AND NOT dropped AND message_id <> {next}";
        var turns = await work.QueryAsync(
            $"""
            SELECT t.run_id, t.status, t.admitted, t.number, t.added, t.prior_state, r.requester, r.tenant,
              c.state, c.history_from >= {first.Number} AS has_replaced,
              c.state_turn = t.number AND t.prior_state IS NULL AS has_lost_state
            FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
            LEFT JOIN coordination.run r ON r.run_id = t.run_id AND t.admitted WHERE {areReplaced} ORDER BY t.number
            """,
            row =>
                (
                    RunId: row.Id("run_id"),
                    IsAdmitted: row.Bool("admitted"),
                    Stored: new ReplacedTurns.Turn(row.Int("number"), row.TextOrNull("added"), row.TextOrNull("prior_state")),
                    State: row.TextOrNull("state"),
                    Fault: row.Text("status") == "open" ? "has not ended. Stop it first"
                    : row.Bool("has_replaced") || row.Bool("has_lost_state") ? "has rewritten the history or the state"
                    : !row.Bool("admitted") ? null
                    : row.IsNull("requester") ? "is older than the retention of runs, so its acts are unknown"
                    : !conversation.Caller.Owns(row.Text("requester"), row.Text("tenant")) ? "is another sender's"
                    : null
                ),
            cancellationToken
        );
        if (onlyIfLast && turns.Count > 1)
            throw Kept("The conversation has later messages than the page. Load them first.");
        foreach (var turn in turns)
        {
            var hasActed =
                turn is { Fault: null, IsAdmitted: true }
                && await new TurnActs(work, turn.RunId, cancellationToken).PartAsync(new TurnEnd(TurnStatus.Failed), isInterrupted: false)
                    is not null;
            if ((hasActed ? "has acted: it has made an effect, or started another run. Send a new message" : turn.Fault) is { } fault)
                throw Kept($"The turn {turn.RunId} cannot be replaced, because it {fault}.");
        }

        if (turns.Count > 0)
            new ReplacedTurns([.. turns.Select(turn => turn.Stored)], turns[0].State).Drop(work, first.ConversationId, next);
        work.Execute(
            audit.Line(ToolConversations.Entry(conversation.Caller, conversation.Tool, AuditKind.ConversationRevise, first.RunId))
        );
    }

    private static ToolRefusal Kept(string message) => new(RefusalCode.TurnKept, message);

    [GeneratedRegex(@" \(replaces turn \d+\)\z", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Suffix();

    private sealed record Turn(Guid ConversationId, int Number, Guid RunId, string MessageId, string Input, bool IsDropped)
    {
        /// <summary>The number of the message's last turn. It is a later one if a host has rejected a replacement, whose id stays taken.</summary>
        public int Latest { get; init; }
    }
}
