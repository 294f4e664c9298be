using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>How a turn ends. Only a completed turn has an accepted attempt and an output.</summary>
internal sealed record TurnEnd(TurnStatus Status, int? Attempt = null, JsonElement? Output = null)
{
    /// <summary>Whether a compensation has reversed the effects of the turn's step.</summary>
    public bool IsCompensated { get; init; }

    public static TurnEnd Of(RunStatus status, int? attempt, JsonElement? output) =>
        status switch
        {
            RunStatus.Completed => new(TurnStatus.Completed, attempt, output),
            RunStatus.Cancelled => new(TurnStatus.Cancelled),
            RunStatus.Expired => new(TurnStatus.Expired),
            _ => new(TurnStatus.Failed),
        };
}

/// <summary>A turn that has not ended, read under the lock of its conversation.</summary>
internal sealed record OpenTurn(Guid ConversationId, int Number, Guid RunId, string Tenant, string Owner, string AgentType)
{
    public bool IsCurrent { get; init; }

    /// <summary>Whether a host has accepted the run as this turn. Until then, the run id is only the sender's claim.</summary>
    public bool IsAdmitted { get; init; }

    /// <summary>Whether a later message has asked for its cancellation. It does not start any more.</summary>
    public bool IsInterrupted { get; init; }

    /// <summary>Whether a chat page shows the turn, so that the history needs its message.</summary>
    public bool KeepsMessage { get; init; }

    /// <summary>Whether the turn is an edit or a regeneration that no host has accepted yet.</summary>
    public bool IsReplacement { get; init; }

    /// <summary>Whether a message has named a budget for the conversation.</summary>
    public bool HasBudget { get; init; }

    /// <summary>The <see cref="LateReversals"/> that wait for the end of the current turn.</summary>
    public string? LateNotes { get; init; }

    /// <summary>The attempt whose changes the row has.</summary>
    public int? ProposedBy { get; init; }
    public bool Replaces { get; init; }

    /// <summary>The number of the next open turn.</summary>
    public int? Next { get; init; }

    /// <summary>The run of the next open turn, if a host has accepted it and it is not interrupted.</summary>
    public Guid? NextRunId { get; init; }
}

/// <summary>
/// The host's side of conversations. Admitting and ending a turn both lock the conversation, so either the end finds the next run and wakes it,
/// or the next run
/// finds that it is current.
/// </summary>
internal static class ConversationTurns
{
    /// <summary>The kind of the timer message that starts a queued turn. A repeated one has no effect.</summary>
    public const string WakeKind = "turn";

    private static readonly Problem NoTurn = new()
    {
        Code = ReasonCode.AdmissionDenied,
        Path = "plan.steps[0].contract",
        Message =
            "The run is not an open turn of one of the sender's conversations. The conversation was deleted, or the turn has ended or was never sent.",
    };

    /// <summary>Completes the verdict on the submission of a turn, and stores it in the turn's row.</summary>
    public static async ValueTask<SubmissionVerdict> AdmitAsync(
        SubmitRun submission,
        SubmissionVerdict verdict,
        RunMail mail,
        RunDelivery delivery
    )
    {
        var (work, cause, team, token) = delivery;
        if (verdict is SubmissionVerdict.Defer)
            return verdict;
        if (
            await LockAsync(work, submission.RunId, token) is not { IsAdmitted: false } turn
            || turn.Tenant != cause.Tenant
            || (team is not null && team.Login != turn.Owner)
        )
            return new SubmissionVerdict.Reject([NoTurn]);
        if (
            verdict is SubmissionVerdict.Start start
            && submission is { Parent: null, BusinessScope: null, StartAtUnixMs: null, Plan.Steps: [{ Electorate: null } step] }
            && step.AgentType == turn.AgentType
        )
        {
            // The write is not buffered, because the run can end in this same transaction.
            await work.QueryAsync(
                $"UPDATE coordination.conversation_turn SET admitted = TRUE, submission = NULL, replaced = NULL WHERE run_id = {turn.RunId}",
                _ => 1,
                token
            );
            return start with
            {
                IsQueued = !turn.IsCurrent || turn.IsInterrupted,
                Budget = turn.HasBudget ? BudgetRules.OfConversation(turn.ConversationId) : null,
            };
        }
        if (await EndAsync(work, turn, new TurnEnd(TurnStatus.Rejected), token) is { } next)
            mail.WakeTurn(work, next, turn.Tenant);
        return verdict as SubmissionVerdict.Reject ?? new SubmissionVerdict.Reject([NoTurn]);
    }

    /// <summary>Ends a turn in the commit that ends its run.</summary>
    public static async ValueTask RunEndedAsync(RunState run, RunMail mail, RunDelivery delivery)
    {
        var (work, _, _, token) = delivery;
        var step = run.Steps[0];
        var end = TurnEnd.Of(run.Status, step.Attempt, step.Output) with { IsCompensated = step.Status == StepStatus.Compensated };
        if (await LockAsync(work, run.RunId, token) is { IsAdmitted: true } turn && await EndAsync(work, turn, end, token) is { } next)
            mail.WakeTurn(work, next, turn.Tenant);
    }

    /// <summary>Cancels a turn that has no run, because its submission is lost or late. Returns false if the id is no such turn of the sender.</summary>
    public static async ValueTask<bool> CancelUnacceptedAsync(Guid runId, RunMail mail, RunDelivery delivery)
    {
        var (work, cause, team, token) = delivery;
        if (await LockAsync(work, runId, token) is not { } turn)
            return await HasEndedInterruptedAsync(work, runId, token);
        // A client learns a run's tenant only from the run, so it may have named the default one.
        if (
            turn.IsAdmitted
            || (turn.Tenant != cause.Tenant && (team is not null || cause.Tenant != Envelope.DefaultTenant))
            || (team is { ForPeople: false } && team.Login != turn.Owner)
        )
            return false;
        if (await EndAsync(work, turn, new TurnEnd(TurnStatus.Cancelled), token) is { } next)
            mail.WakeTurn(work, next, turn.Tenant);
        return true;
    }

    /// <summary>Locks the conversation of a run, and returns its turn; null if that has ended or does not exist.</summary>
    public static async ValueTask<OpenTurn?> LockAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken)
    {
        if (!await LockConversationAsync(work, runId, cancellationToken))
            return null;
        // Only a second statement sees what the previous holder of the lock has committed.
        var found = await work.QueryAsync(
            $"""
            SELECT c.id, c.tenant, c.team, c.agent_type, t.number, t.number = c.settled_turn + 1 AS is_current, t.admitted, t.attempt, t.replaces,
              t.interrupted, c.late_notes, c.budget IS NOT NULL AS has_budget, c.keeps_messages, t.replaced IS NOT NULL AS is_replacement,
              n.number AS next_number, CASE WHEN n.admitted AND NOT n.interrupted THEN n.run_id END AS next_run
            FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
            LEFT JOIN coordination.conversation_turn n ON n.conversation_id = c.id AND n.number = (
              SELECT min(o.number) FROM coordination.conversation_turn o WHERE o.conversation_id = c.id AND o.number > t.number AND o.status = 'open')
            WHERE t.run_id = {runId} AND t.ended_at IS NULL
            """,
            row => new OpenTurn(row.Id("id"), row.Int("number"), runId, row.Text("tenant"), row.Text("team"), row.Text("agent_type"))
            {
                IsCurrent = row.Bool("is_current"),
                IsAdmitted = row.Bool("admitted"),
                IsInterrupted = row.Bool("interrupted"),
                HasBudget = row.Bool("has_budget"),
                KeepsMessage = row.Bool("keeps_messages"),
                IsReplacement = row.Bool("is_replacement"),
                LateNotes = row.TextOrNull("late_notes"),
                ProposedBy = row.IntOrNull("attempt"),
                Replaces = row.Bool("replaces"),
                Next = row.IntOrNull("next_number"),
                NextRunId = row.IdOrNull("next_run"),
            },
            cancellationToken
        );
        return found is [var turn] ? turn : null;
    }

    /// <summary>Returns false if the run is no turn.</summary>
    public static async ValueTask<bool> LockConversationAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken)
    {
        Sql conversation = $"SELECT conversation_id FROM coordination.conversation_turn WHERE run_id = {runId}";
        return await work.QueryAsync(
            $"SELECT 1 FROM coordination.conversation WHERE id = ({conversation}) {Sql.ForUpdate}",
            _ => 1,
            cancellationToken
        )
            is [_];
    }

    /// <summary>Whether turns were open when the turn's message was sent, and all of them were interrupted.</summary>
    public static async ValueTask<bool> InterruptsAsync(IUnitOfWork work, OpenTurn turn, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"""
            SELECT DISTINCT o.interrupted FROM coordination.conversation_turn t
            JOIN coordination.conversation_turn o ON o.conversation_id = t.conversation_id AND o.number < t.number
            WHERE t.run_id = {turn.RunId} AND (o.ended_at IS NULL OR o.ended_at > t.sent_at OR (o.interrupted AND o.ended_at = t.sent_at))
            """,
            row => row.Bool("interrupted"),
            cancellationToken
        )
            is [true];

    /// <summary>Ends a turn, and returns the run that must be woken, if any.</summary>
    public static async ValueTask<Guid?> EndAsync(IUnitOfWork work, OpenTurn turn, TurnEnd end, CancellationToken cancellationToken)
    {
        if (end.Status == TurnStatus.Rejected)
            await ReplacedTurns.RestoreAsync(work, turn, cancellationToken);
        var reply = end.Output is { } output ? await ReplyAsync(work, turn.RunId, output, cancellationToken) : null;
        var adopts = turn.IsCurrent && end.Attempt is not null && end.Attempt == turn.ProposedBy;
        if (adopts)
            Adopt(work, turn);
        var unfinished = new TurnActs(work, turn.RunId, cancellationToken);
        var acts = await UnfinishedPartAsync(unfinished, turn, end);
        if (turn.IsCurrent && unfinished.State is { } state)
            KeepState(work, turn, state);
        work.Execute(
            $"""
            UPDATE coordination.conversation_turn
            SET status = {EnumNames.Of(end.Status)}, ended_at = {Sql.Now},
              reply = {reply}, state = NULL, submission = NULL, replaced = NULL, added = CASE WHEN {adopts} THEN added ELSE {acts} END
            WHERE run_id = {turn.RunId}
            """
        );
        if (acts is not null)
            work.Execute(
                $"UPDATE coordination.conversation SET history_bytes = history_bytes + octet_length({acts}) WHERE id = {turn.ConversationId}"
            );
        if (!turn.IsAdmitted && end.Status is TurnStatus.Cancelled or TurnStatus.Expired)
            NotifyWaiters(work, turn, end.Status);
        if (!turn.IsCurrent)
            return null;
        if (turn.LateNotes is { } notes)
        {
            var part = adopts ? await LateReversals.PartAsync(work, turn.ConversationId, turn.Number, cancellationToken) : acts;
            LateReversals.Append(work, turn.ConversationId, turn.Number, part, notes);
        }
        work.Execute(
            $"UPDATE coordination.conversation SET settled_turn = COALESCE({turn.Next - 1}, last_turn), active_at = {Sql.Now} WHERE id = {turn.ConversationId}"
        );
        return turn.NextRunId;
    }

    private static async Task<string?> UnfinishedPartAsync(TurnActs acts, OpenTurn turn, TurnEnd end) =>
        end.Status switch
        {
            TurnStatus.Completed => null,
            // A rejected replacement leaves the page.
            TurnStatus.Rejected when !turn.KeepsMessage || turn.IsReplacement => null,
            _ when turn is { IsCurrent: false, IsInterrupted: false, KeepsMessage: false } => null,
            _ when turn.IsAdmitted => await acts.PartAsync(end, turn.IsInterrupted, turn.KeepsMessage),
            _ => turn.IsInterrupted || turn.KeepsMessage ? await acts.PartWithoutRunAsync(end, turn.IsInterrupted) : null,
        };

    /// <summary>The cancellation of an interrupted turn is obsolete if the turn was rejected or ended in another way, and must not become a dead letter.</summary>
    private static async Task<bool> HasEndedInterruptedAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"SELECT 1 FROM coordination.conversation_turn WHERE run_id = {runId} AND interrupted AND NOT admitted",
            _ => 1,
            cancellationToken
        )
            is [_];

    /// <summary>Stores a rejection in place of the run, from which its waiting callers learn how the turn has ended.</summary>
    private static void NotifyWaiters(IUnitOfWork work, OpenTurn turn, TurnStatus status)
    {
        var problem = new Problem
        {
            Code = status == TurnStatus.Cancelled ? ReasonCode.Cancelled : ReasonCode.Expired,
            Path = ConversationRules.UnacceptedPath,
            Message = "The turn ended before a host had accepted its submission, so its agent has not run.",
        };
        var watchers = turn.Owner is "" ? null : $"\n{turn.Owner}\n";
        work.Execute(
            $"""
            INSERT INTO coordination.run_rejection (message_id, run_id, tenant, at, reason, problems, watched_by)
            VALUES ({Guid.CreateVersion7()}, {turn.RunId}, {turn.Tenant}, {Sql.Now}, {problem.Code}, {StoredProblem.Write([
                problem,
            ])}, {watchers})
            """
        );
    }

    private static void Adopt(IUnitOfWork work, OpenTurn turn)
    {
        var id = turn.ConversationId;
        if (turn.Replaces)
        {
            work.Execute(
                $"""
                UPDATE coordination.conversation_turn SET added = NULL
                WHERE conversation_id = {id} AND number >= (SELECT history_from FROM coordination.conversation WHERE id = {id}) AND number < {turn.Number}
                """
            );
            work.Execute($"UPDATE coordination.conversation SET history_from = {turn.Number}, history_bytes = 0 WHERE id = {id}");
        }
        // A chat page can drop the turn again, to regenerate or edit it.
        work.Execute(
            $"""
            UPDATE coordination.conversation_turn SET prior_state = (SELECT COALESCE(state, '') FROM coordination.conversation WHERE id = {id})
            WHERE run_id = {turn.RunId} AND state IS NOT NULL
            """
        );
        work.Execute(
            $"""
            UPDATE coordination.conversation AS c
            SET history_bytes = c.history_bytes + COALESCE(octet_length(t.added), 0), state = COALESCE(t.state, c.state),
              state_turn = CASE WHEN t.state IS NULL THEN c.state_turn ELSE t.number END
            FROM coordination.conversation_turn AS t WHERE c.id = {id} AND t.run_id = {turn.RunId}
            """
        );
    }

    /// <summary>Keeps the state that belongs to the standing effects of a turn that has not completed.</summary>
    private static void KeepState(IUnitOfWork work, OpenTurn turn, string state)
    {
        var id = turn.ConversationId;
        work.Execute(
            $"""
            UPDATE coordination.conversation_turn SET prior_state = (SELECT COALESCE(state, '') FROM coordination.conversation WHERE id = {id})
            WHERE run_id = {turn.RunId}
            """
        );
        work.Execute($"UPDATE coordination.conversation SET state = {state}, state_turn = {turn.Number} WHERE id = {id}");
    }

    /// <summary>Resolves the output's body references, because the reply outlives the run's stored bodies.</summary>
    private static async Task<string?> ReplyAsync(IUnitOfWork work, Guid runId, JsonElement output, CancellationToken cancellationToken)
    {
        var bodies = new BodyReader(
            work.Dialect,
            (query, token) => work.QueryAsync(query, row => row.GetFieldValue<byte[]>(0), token).AsTask()
        );
        try
        {
            return (await bodies.WholeAsync(runId, output, "output", cancellationToken)).GetRawText();
        }
        catch (Exception error) when (error is BodyFault or JsonException)
        {
            // A worker's invalid reference must not block the conversation. Reading the run reports it.
            return null;
        }
    }
}
