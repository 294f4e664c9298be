using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Ends the turns whose submission was discarded or never arrives, or whose run a host of an earlier release has handled, and repeats lost wake-ups and
/// interruptions. It reads only open turns.
/// </summary>
internal sealed class ConversationRepair(IUnitOfWorkFactory units, EnvelopeFactory envelopes)
{
    private const int PageSize = 200;

    /// <summary>How long a turn waits for its submission to arrive. The host rejects one that comes later.</summary>
    private static readonly TimeSpan AdmissionLimit = TimeSpan.FromDays(7);

    // Another team's rejected submission of the same id, and a dead letter that a team has written, prove nothing.
    private static readonly Sql IsRefused = $"""
        (r.run_id IS NOT NULL
          OR EXISTS (SELECT 1 FROM coordination.run_rejection j WHERE j.run_id = t.run_id AND j.tenant = c.tenant
            AND (j.watched_by IS NULL OR j.watched_by = {"\n"} || c.team || {"\n"}))
          OR EXISTS (SELECT 1 FROM coordination.dead_letter d
            WHERE d.group_id = t.run_id AND d.state = 'discarded' AND d.message_type LIKE 'run.submit.%' AND d.endpoint NOT LIKE 'agent-%'))
        """;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<Stalled> page = [];
        do
        {
            page = await FindAsync(page is [.., var last] ? last : null, cancellationToken);
            foreach (var stalled in page)
                await RepairAsync(stalled, cancellationToken);
        } while (page.Count == PageSize);
    }

    private Task<IReadOnlyList<Stalled>> FindAsync(Stalled? after, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT t.conversation_id, t.number, t.run_id, t.admitted, t.interrupted, r.status, r.ended_at, r.outputs, {IsRefused} AS is_refused,
              (SELECT max(h.attempt) FROM coordination.run_history h WHERE h.run_id = t.run_id AND h.type = {HistoryEvents.StepCompleted}) AS attempt
            FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
            LEFT JOIN coordination.run r ON r.run_id = t.run_id
            WHERE t.status = 'open' AND (t.conversation_id, t.number) > ({after?.ConversationId ?? Guid.Empty}, {after?.Number
                ?? 0}) AND CASE
              WHEN NOT t.admitted THEN {IsRefused} OR t.interrupted OR t.sent_at < {-AdmissionLimit:fromNow}
              WHEN r.run_id IS NULL OR r.ended_at IS NOT NULL THEN TRUE
              WHEN t.interrupted THEN r.status = 'Running'
              ELSE t.number = c.settled_turn + 1 AND NOT EXISTS (SELECT 1 FROM coordination.admission_queue q WHERE q.run_id = t.run_id) AND NOT EXISTS (
                SELECT 1 FROM coordination.run_history h WHERE h.run_id = t.run_id AND h.type IN ({HistoryEvents.StepResumed}, {HistoryEvents.StepDispatched}))
              END
            ORDER BY t.conversation_id, t.number LIMIT {PageSize}
            """,
            row => new Stalled(row.Id("conversation_id"), row.Int("number"), row.Id("run_id"), row.Bool("admitted"), EndOf(row)),
            cancellationToken
        );

    /// <summary>Returns null for a turn that only needs to be woken or cancelled.</summary>
    private static TurnEnd? EndOf(Row row) =>
        !row.Bool("admitted")
            ? new TurnEnd(
                row.Bool("is_refused") ? TurnStatus.Rejected
                : row.Bool("interrupted") ? TurnStatus.Cancelled
                : TurnStatus.Expired
            )
        : row.IsNull("status") ? new TurnEnd(TurnStatus.Expired)
        : row.IsNull("ended_at") ? null
        : TurnEnd.Of(
            Enum.Parse<RunStatus>(row.Text("status")),
            row.IntOrNull("attempt"),
            row.JsonOrNull("outputs")?.EnumerateObject().Select(output => (JsonElement?)output.Value).FirstOrDefault()
        );

    private async Task RepairAsync(Stalled stalled, CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        if (
            await ConversationTurns.LockAsync(work, stalled.RunId, cancellationToken) is not { } turn
            || turn.IsAdmitted != stalled.IsAdmitted
        )
            return;
        if (stalled.End is null && turn.IsInterrupted)
            Cancel(work, turn);
        else if ((stalled.End is { } end ? await ConversationTurns.EndAsync(work, turn, end, cancellationToken) : turn.RunId) is { } next)
            work.Send(LockWake.Of(envelopes, next, turn.Tenant, ConversationTurns.WakeKind));
        await work.CommitAsync(cancellationToken);
    }

    /// <summary>The message has only the rights of the conversation's team.</summary>
    private void Cancel(IUnitOfWork work, OpenTurn turn) =>
        RunCommands.Send(
            work,
            new CancelRun
            {
                RunId = turn.RunId,
                RequestedBy = $"conversation {turn.ConversationId}",
                Note = ConversationRules.InterruptionNote,
            },
            envelopes.Root(turn.RunId, turn.Tenant) with
            {
                RunId = turn.RunId,
            },
            urgent: true,
            sentBy: turn.Owner is "" ? null : turn.Owner
        );

    private sealed record Stalled(Guid ConversationId, int Number, Guid RunId, bool IsAdmitted, TurnEnd? End);
}
