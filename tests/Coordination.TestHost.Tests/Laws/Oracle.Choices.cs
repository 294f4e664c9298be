using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

// What a sender chooses: to interrupt, to be refused, a budget, or to roll back.
internal sealed partial class Oracle
{
    private const Law Choice = Law.ASendersChoiceHolds;

    /// <summary>The messages since the last check that were accepted and are no repeats.</summary>
    private readonly List<Send> newMessages = [];
    private readonly List<(Send Send, ConversationException Refusal)> busyRefusals = [];
    private readonly Dictionary<Request, Guid> rolledBack = [];

    /// <summary>Whether a new message has interrupted its conversation since the last check.</summary>
    public bool IsInterrupting => newMessages.Exists(send => send.WhenBusy == WhenBusy.Interrupt);

    public void RolledBack(Request request, Guid runId) => rolledBack[request] = runId;

    public void RefusedAsBusy(Send send, ConversationException refusal)
    {
        lock (gate)
        {
            Require(!IsRepeat(send.Request), Choice, $"The repeat of r{send.Request.Number} is refused as busy.");
            busyRefusals.Add((send, refusal));
        }
    }

    private bool IsRepeat(Request request) => memory.Receipts.ContainsKey(request) || memory.InRestoreFile.Contains(request);

    /// <summary>Whether a turn was open at some time since the last check.</summary>
    private bool WasOpen(Turn turn) => View.Turns.FirstOrDefault(one => one.RunId == turn.RunId) is not { IsOpen: false };

    private void NoteChoice(Send send, bool isLost)
    {
        var request = send.Request;
        if (!request.IsTurn)
            return;
        if (!IsRepeat(request))
        {
            newMessages.Add(send);
            Saw(Outcome.InterruptionLost, isLost && send.WhenBusy == WhenBusy.Interrupt && View.IsBusy(request.Channel));
        }
        else if (send.WhenBusy != WhenBusy.Queue && View.IsBusy(request.Channel))
        {
            Saw(send.WhenBusy == WhenBusy.Refuse ? Outcome.RepeatNotRefused : Outcome.RepeatInterruptedNothing);
            Saw(Outcome.RepeatWhileBusyAfterRestore, !memory.Receipts.ContainsKey(request));
        }
    }

    /// <summary>Returns the turns before the new messages that have made a choice. Only the view has the order of a race.</summary>
    private IEnumerable<Turn> InTheWayOf(WhenBusy choice, View view) =>
        newMessages.Where(send => send.WhenBusy == choice).Select(send => view.TurnOf(send.Request)).OfType<Turn>().SelectMany(view.Before);

    private IEnumerable<Turn> InterruptedIn(View view) => InTheWayOf(WhenBusy.Interrupt, view).Where(WasOpen);

    private Receipt ReceiptOf(Turn turn) => memory.Receipts[RequestOf(turn.Request)];

    private void CheckChoices(View view)
    {
        foreach (var turn in InterruptedIn(view))
        {
            var receipt = ReceiptOf(turn);
            Require(!turn.IsOpen, Choice, $"r{turn.Request} is interrupted, and still {turn.Status}.");
            Put(receipt with { IsCancelled = true, IsInterrupted = true });
            Saw(Outcome.LostTurnInterrupted, receipt.LostAt is not null);
            Saw(Outcome.InterruptionInRace, receipt.LostAt is null && newMessages.Count(send => send.WhenBusy == WhenBusy.Interrupt) > 1);
        }

        // After a restore, the check of each run's cause accepts any cancellation.
        if (sent.Count + busyRefusals.Count + rolledBack.Count > 0)
        {
            foreach (var turn in view.Turns.Where(turn => turn.Status == TurnStatus.Cancelled && WasOpen(turn)))
                Require(ReceiptOf(turn).IsCancelled, Choice, $"r{turn.Request} is cancelled, but no new message has interrupted it.");
        }

        foreach (var turn in InTheWayOf(WhenBusy.Refuse, view))
        {
            Require(!turn.IsOpen, Choice, $"A message that must be refused waits for r{turn.Request}.");
            Saw(Outcome.AcceptedWhileIdle);
        }

        foreach (var (send, refusal) in busyRefusals)
            CheckBusy(send, refusal, view);
        foreach (var (request, runId) in rolledBack)
            Require(view.TurnOf(request) is null && !view.Runs.ContainsKey(runId), Choice, $"r{request.Number} has survived its rollback.");
        newMessages.Clear();
        busyRefusals.Clear();
        rolledBack.Clear();
    }

    private void CheckBusy(Send send, ConversationException refusal, View view)
    {
        var name = $"r{send.Request.Number} is refused as busy";
        Require(send.WhenBusy == WhenBusy.Refuse, Choice, $"{name}, although its sender has chosen {send.WhenBusy}.");
        Require(view.TurnOf(send.Request) is null, Choice, $"{name}, and has a turn.");
        var named = view.Turns.FirstOrDefault(turn =>
            (turn.Channel, turn.Number, turn.RunId) == (send.Request.Channel, refusal.OpenTurn, refusal.OpenRunId)
        );
        Require(
            named is not null && WasOpen(named) && !view.Before(named).Any(turn => turn.IsOpen),
            Choice,
            $"{name}, but turn {refusal.OpenTurn} was not the oldest open one."
        );
        Saw(View.IsBusy(send.Request.Channel) ? Outcome.RefusedWhileBusy : Outcome.RefusedWhileBusyInRace);
    }

    /// <summary>A turn that acts and completes needs two model calls, and <see cref="Send.FewTokens"/> allow at most one.</summary>
    private void CheckBudgets(View view)
    {
        foreach (
            var conversation in view.Turns.Where(turn => !IsRejectedAfterRestore(RequestOf(turn.Request))).GroupBy(turn => turn.Channel)
        )
        {
            var turns = conversation.Select(turn => (turn.Status, Receipt: ReceiptOf(turn))).ToList();
            if (!turns.Exists(turn => turn.Receipt.Tokens == Send.FewTokens))
                continue;
            turns.ForEach(turn => Put(turn.Receipt with { MayLackTokens = true }));
            var covered = turns[turns.FindLastIndex(turn => turn.Receipt.Tokens is not null)..];
            var isUsedUp = covered[0].Receipt.Tokens == Send.FewTokens;
            foreach (var (status, receipt) in covered)
            {
                var (name, hasActed) = ($"r{receipt.Request.Number}", status == TurnStatus.Completed && ActsOf(receipt.Request).Count > 0);
                var isEnded = view.Runs.GetValueOrDefault(receipt.RunId)?.Reason == ReasonCode.BudgetExceeded;
                Require(!(isUsedUp && hasActed), Choice, $"{name} has completed beyond its conversation's budget.");
                Require(isUsedUp || !isEnded, Choice, $"{name} has failed under a limit that was replaced.");
                Saw(Outcome.BudgetEndedLaterTurn, isEnded && receipt.Tokens is null);
                Saw(Outcome.BudgetReplaced, hasActed);
            }
        }
    }
}
