using System.Text;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// The turns that an edit or a regeneration has dropped. Their replacement's row keeps this until a host has accepted it, so that a rejection
/// changes nothing.
/// </summary>
/// <param name="Turns">In their order.</param>
/// <param name="State">The conversation's state before they were dropped.</param>
internal sealed record ReplacedTurns(IReadOnlyList<ReplacedTurns.Turn> Turns, string? State)
{
    /// <summary>The state before the first of the turns that has changed it: empty for no state, and null if none has changed it.</summary>
    private string? PriorState => Turns.Select(turn => turn.PriorState).FirstOrDefault(prior => prior is not null);

    /// <summary>Takes the turns out of the history and the state, in the commit that stores the message <paramref name="replacement"/>.</summary>
    public void Drop(IUnitOfWork work, Guid conversationId, string replacement)
    {
        Sql areReplaced = $"conversation_id = {conversationId} AND number BETWEEN {Turns[0].Number} AND {Turns[^1].Number} AND NOT dropped";
        work.Execute(
            $"""
            UPDATE coordination.conversation SET active_at = {Sql.Now}, state = NULLIF(COALESCE({PriorState}, state), ''), history_bytes = history_bytes
              - (SELECT COALESCE(sum(octet_length(added)), 0) FROM coordination.conversation_turn WHERE {areReplaced})
            WHERE id = {conversationId}
            """
        );
        work.Execute($"UPDATE coordination.conversation_turn SET dropped = TRUE, added = NULL, prior_state = NULL WHERE {areReplaced}");
        work.Execute(
            $"""
            UPDATE coordination.conversation_turn SET replaced = {JsonSerializer.Serialize(this, RunJson.Default.ReplacedTurns)}
            WHERE conversation_id = {conversationId} AND message_id = {replacement}
            """
        );
    }

    /// <summary>Puts back what a rejected turn has replaced, and drops that turn instead.</summary>
    public static async Task RestoreAsync(IUnitOfWork work, OpenTurn rejected, CancellationToken cancellationToken)
    {
        var found = await work.QueryAsync(
            $"SELECT replaced FROM coordination.conversation_turn WHERE run_id = {rejected.RunId} AND replaced IS NOT NULL",
            row => JsonSerializer.Deserialize(row.Text("replaced"), RunJson.Default.ReplacedTurns),
            cancellationToken
        );
        if (found is not [{ } replaced])
            return;
        var id = rejected.ConversationId;
        foreach (var turn in replaced.Turns)
        {
            // The last turn may have got the note of a late reversal meanwhile.
            var notes = await LateReversals.PartAsync(work, id, turn.Number, cancellationToken);
            var part = Joined(turn.Added, notes);
            work.Execute(
                $"""
                UPDATE coordination.conversation_turn SET dropped = FALSE, added = {part}, prior_state = {turn.PriorState}
                WHERE conversation_id = {id} AND number = {turn.Number}
                """
            );
            work.Execute(
                $"UPDATE coordination.conversation SET history_bytes = history_bytes + {SizeOf(part) - SizeOf(notes)} WHERE id = {id}"
            );
        }

        if (replaced.PriorState is not null)
            work.Execute($"UPDATE coordination.conversation SET state = {replaced.State} WHERE id = {id}");
        work.Execute($"UPDATE coordination.conversation_turn SET dropped = TRUE WHERE run_id = {rejected.RunId}");
    }

    private static string? Joined(string? part, string? notes) =>
        part is null || notes is null
            ? part ?? notes
            : JsonSerializer.Serialize(JsonElement.Parse(part).EnumerateArray().Concat(JsonElement.Parse(notes).EnumerateArray()));

    private static int SizeOf(string? part) => Encoding.UTF8.GetByteCount(part ?? "");

    internal sealed record Turn(int Number, string? Added, string? PriorState);
}
