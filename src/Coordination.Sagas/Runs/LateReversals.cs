using System.Text;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Tells a conversation of a reversal after the end of its turn, whose acts the history lists as standing. A running turn must see the same history in
/// every replay, so the note then waits for that turn's end.
/// </summary>
internal static class LateReversals
{
    /// <param name="turnId">The root of the run's tree, which may be a turn.</param>
    /// <param name="runId">The run whose history has the entries.</param>
    /// <param name="entries">The entries of one decision.</param>
    /// <param name="delivery">The message that caused it.</param>
    public static async ValueTask NoteAsync(Guid turnId, Guid runId, IEnumerable<HistoryEntry> entries, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        var reversals = entries
            .Where(entry => entry.Type is HistoryEvents.StepReversed or HistoryEvents.StepCompensated or HistoryEvents.CleanUpCompleted)
            .DistinctBy(entry => entry.StepId)
            .ToList();
        if (reversals.Count == 0 || !await ConversationTurns.LockConversationAsync(work, turnId, token))
            return;
        var found = await work.QueryAsync(
            $"""
            SELECT c.id, c.settled_turn, c.late_notes, t.number,
                EXISTS (SELECT 1 FROM coordination.conversation_turn n WHERE n.conversation_id = c.id AND n.number = c.settled_turn + 1 AND n.admitted) AS is_busy
            FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
            WHERE t.run_id = {turnId} AND t.ended_at IS NOT NULL
            """,
            row => (row.Id("id"), row.Int("settled_turn"), row.TextOrNull("late_notes"), row.Int("number"), row.Bool("is_busy")),
            token
        );
        if (found is not [var (id, settled, waiting, number, isBusy)])
            return;
        // The entries are not stored yet, so the account still lists what they reverse.
        var account = await RunAccount.ReadAsync(work, runId, token);
        var withUndos = await work.QueryAsync(RunAccount.StepsWithUndos(runId), row => row.Text("step_id"), token);
        var notes = reversals
            .Select(entry => NoteOf(entry, runId, account, withUndos.Contains(entry.StepId), number))
            .Prepend(waiting)
            .OfType<string>()
            .ToList();
        if (notes.Count == 0)
            return;
        if (isBusy)
            work.Execute($"UPDATE coordination.conversation SET late_notes = {string.Join('\n', notes)} WHERE id = {id}");
        else
            Append(work, id, settled, await PartAsync(work, id, settled, token), string.Join('\n', notes));
    }

    public static async Task<string?> PartAsync(IUnitOfWork work, Guid conversationId, int turn, CancellationToken cancellationToken) =>
        (
            await work.QueryAsync(
                $"SELECT added FROM coordination.conversation_turn WHERE conversation_id = {conversationId} AND number = {turn}",
                row => row.TextOrNull("added"),
                cancellationToken
            )
        )[0];

    /// <summary>Adds the notes to the part that an ended turn has left in the history.</summary>
    public static void Append(IUnitOfWork work, Guid conversationId, int turn, string? part, string notes)
    {
        var longer = ActMessages.WithNote(part, notes);
        var addedBytes = Encoding.UTF8.GetByteCount(longer) - Encoding.UTF8.GetByteCount(part ?? "");
        work.Execute(
            $"UPDATE coordination.conversation_turn SET added = {longer} WHERE conversation_id = {conversationId} AND number = {turn}"
        );
        work.Execute(
            $"""
            UPDATE coordination.conversation
            SET late_notes = NULL, history_bytes = history_bytes + {addedBytes}
            WHERE id = {conversationId}
            """
        );
    }

    private static string? NoteOf(HistoryEntry entry, Guid runId, RunAccount account, bool hasUndos, int turn)
    {
        var isUndo = hasUndos && entry.Type != HistoryEvents.StepReversed;
        var isCleanUp = entry.Type == HistoryEvents.CleanUpCompleted && !isUndo;
        var tools = (isUndo ? account.Undone : account.All)
            .Where(act => act.RunId == runId && act.StepId == entry.StepId && act.IsReversal == isCleanUp)
            .Select(act => act.Tool)
            .OfType<string>()
            .ToList();
        return tools.Count == 0 ? null : ActMessages.LateNote(turn, tools, isCleanUp);
    }
}
