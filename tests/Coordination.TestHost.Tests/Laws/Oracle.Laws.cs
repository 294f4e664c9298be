using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

// The laws. They read only the outside's records and what the public clients show.
internal sealed partial class Oracle
{
    private int checkedPrompts;

    /// <summary>Whether every accepted request has ended, or waits for a good reason.</summary>
    public bool IsSettled(View view) => Receipts.All(receipt => IsAtRest(receipt, view)) && !InterruptedIn(view).Any(turn => turn.IsOpen);

    /// <param name="view">The view of the settled product.</param>
    /// <param name="traces">The <see cref="ErasedMarkers"/> that the database contains.</param>
    /// <exception cref="Violation">A law is broken.</exception>
    public void Check(View view, IReadOnlyList<string> traces)
    {
        CheckTargets();
        Require(traces is [], Law.ARepeatIsTheSameRequest, $"The database contains the erased {string.Join(", ", traces)}.");
        CheckChoices(view);
        CheckBudgets(view);
        CheckApprovals(view);
        CheckReservations(view);
        foreach (var (request, runId) in sent)
        {
            if (runId is { } id)
                CheckAcceptance(request, id, view);
            else
                CheckRefusal(request, view);
        }

        foreach (var prompt in outside.Prompts.Skip(checkedPrompts))
        {
            CheckPrompt(prompt, view);
            checkedPrompts++;
        }

        foreach (var receipt in Receipts)
            CheckRun(receipt, view);
        sent.Clear();
        View = view;
    }

    /// <summary>Checks the result of <c>WaitForQuestionAsync</c> against the last view.</summary>
    public void Waited(Guid runId, OpenQuestion? question)
    {
        Require(
            question is null ? View.Runs[runId].IsTerminal : question.RunId == runId && View.Questions.Contains(question),
            Law.ACallerGetsItsOwnResult,
            $"The wait has returned '{question?.Question}' for a run that is {View.Runs[runId].Status}."
        );
        Saw(question is null ? Outcome.WaitReturnedEnd : Outcome.WaitReturnedQuestion);
    }

    private void CheckTargets()
    {
        const Law Law = Law.ARepeatIsTheSameRequest;
        foreach (var request in first.Keys.Where(request => !reused.Contains(request.Id)))
        {
            var keys = CallsOf(request, Target.Bank).Where(call => call.HasActed).Select(call => call.Key).ToList();
            Require(keys.Distinct().Count() <= 1, Law, $"The bank has paid r{request.Number} twice.");
            Saw(Outcome.BankSawKeyAgain, keys.Count > 1);

            // The mailer has no keys, so it may repeat a mail that a restore has lost.
            var mails = CallsOf(request, Target.Mailer).Count(call => call is { HasActed: true, IsLost: false });
            Require(mails <= 1, Law, $"The mail of r{request.Number} was sent twice.");

            // A submission's keys depend only on its idempotency key, which a restore can free for another input.
            var other = outside.Calls.FirstOrDefault(call => call.Request != request.Number && keys.Contains(call.Key));
            Require(other is null || !request.IsTurn, Law, $"r{other?.Request} has the key of r{request.Number}, so it is not paid.");
        }
    }

    private void CheckAcceptance(Request request, Guid runId, View view)
    {
        var name = $"r{request.Number}";
        Require(!request.IsTurn || !IsErased(request.Id), Law.ARepeatIsTheSameRequest, $"{name} is accepted under an erased id.");
        Require(first[request].RunId == runId || HasLapsed(request.Id), Law.ARepeatIsTheSameRequest, $"{name} has got a second run.");
        Require(
            !request.IsTurn || view.TurnOf(request) is not null || view.Runs.ContainsKey(runId),
            Law.NothingWaitsForEver,
            $"{name} is accepted, and has neither a turn nor a run."
        );
        Saw(Outcome.OtherInputAcceptedLater, request.IsTurn && RivalsOf(request).Any());
    }

    /// <summary>Without this check, a product that refuses every repeat would pass.</summary>
    private void CheckRefusal(Request request, View view)
    {
        var rivals = RivalsOf(request).Where(rival => !request.IsTurn || view.TurnOf(rival) is not null).ToList();

        // A turn that has ended before a host accepted it has no deadline, and no run to return.
        var isForgotten =
            request.IsTurn
            && first.TryGetValue(request, out var earlier)
            && View.TurnOf(request) is null
            && view.Runs.GetValueOrDefault(earlier.RunId)?.DeadlineAt is null;
        var isErased = IsErased(request.Id) || (perhapsErased.Contains(request.Id) && View.TurnOf(request) is null);
        var isDeleted = isForgotten && (memory.Receipts.ContainsKey(request) || deleted.Contains(request.Number) || HasLapsed(request.Id));
        Require(
            rivals.Count > 0 || isErased || isDeleted || IsRejectedAfterRestore(request),
            Law.ARepeatIsTheSameRequest,
            $"r{request.Number} is refused without a reason."
        );
        Saw(Outcome.OtherInputRefused, rivals.Count > 0);
        Saw(Outcome.OtherInputRefusedInRace, sent.Exists(one => rivals.Contains(one.Request)));
    }

    private bool IsRejectedAfterRestore(Request request) => memory.EndedBadly.Contains(request) && !memory.Receipts.ContainsKey(request);

    private void CheckPrompt(Prompt prompt, View view)
    {
        var request = RequestOf(prompt.Wish.Request);
        var name = $"The prompt of r{request.Number}";
        Require(prompt.Problem is null, Law.NothingWaitsForEver, $"{name} is invalid: {prompt.Problem}.");
        if (view.TurnOf(request) is not { } own)
            return;
        var before = view.Before(own).Reverse().ToList();
        var kept = before.TakeWhile(turn => !outside.Trims.Contains(turn.Request)).ToList();
        Saw(Outcome.PromptAfterTrim, kept.Count < before.Count);
        foreach (var turn in kept)
        {
            var earlier = RequestOf(turn.Request);
            if (reused.Contains(earlier.Id))
                continue;
            var (wish, acts) = (earlier.WishOf(customer), ActsOf(earlier));
            var hasMessage = prompt.Messages.Any(text => text.Contains($"{wish}", StringComparison.Ordinal));
            foreach (var target in acts)
            {
                Require(
                    prompt.Acts.Any(act => act.Target == target && act.Wish == wish && act.MayHaveHappened),
                    Law.NoActIsForgotten,
                    $"{name} does not show that the {target} has acted for r{earlier.Number}, which is {turn.Status}."
                );
                Require(hasMessage, Law.NoActIsForgotten, $"{name} lacks the message of r{earlier.Number}.");
                Saw(Outcome.PromptAfterFailedActs, turn.Status == TurnStatus.Failed);
                Saw(Outcome.PromptAfterCancelledActs, turn.Status == TurnStatus.Cancelled);
                Saw(Outcome.PromptAfterExpiredActs, turn.Status == TurnStatus.Expired);
            }

            if (memory.Receipts.GetValueOrDefault(earlier) is { IsInterrupted: true })
            {
                var isCancelled = turn.Status == TurnStatus.Cancelled;
                Require(
                    hasMessage || !isCancelled,
                    Law.NoActIsForgotten,
                    $"{name} lacks the message of the interrupted r{earlier.Number}."
                );
                Saw(Outcome.PromptAfterInterruptedActs, isCancelled && acts.Count > 0);
                Saw(Outcome.PromptAfterInterruptedQueuedTurn, isCancelled && outside.Prompts.All(one => one.Wish != wish));
            }
            else if (turn.Status != TurnStatus.Completed && !CallsOf(earlier).Any())
            {
                Require(!hasMessage, Law.NoActIsForgotten, $"{name} shows r{earlier.Number}, which is {turn.Status} without an act.");
                Saw(Outcome.PromptAfterTurnWithoutActs);
            }
        }
    }

    private void CheckRun(Receipt receipt, View view)
    {
        var (request, run) = (receipt.Request, view.Runs.GetValueOrDefault(receipt.RunId));
        var state = $"r{request.Number} is {StatusOf(receipt, view)}";
        var other = Receipts.FirstOrDefault(one => one.RunId == receipt.RunId && one.Request != request);
        Require(other is null, Law.ACallerGetsItsOwnResult, $"r{request.Number} and r{other?.Request.Number} were given the same run.");
        Require(IsAtRest(receipt, view), Law.NothingWaitsForEver, $"{state}, and nothing will move it.");

        var isInDoubt = view.Questions.Any(one =>
            one.RunId == receipt.RunId && one.QuestionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal)
        );
        Require(
            request.Fate != Fate.IsDeclined || !isInDoubt || CallsOf(request, Target.Mailer).Any(),
            Law.ACertainFailureStaysCertain,
            $"{state}, although the bank has refused it."
        );
        if (receipt.LostAt is not null && run is not null)
        {
            Saw(Outcome.LostTurnRepaired, !receipt.IsCancelled);
            Put(receipt with { LostAt = null });
        }

        if (run is { IsTerminal: true, ErasedAt: null } && !reused.Contains(request.Id))
        {
            CheckCause(receipt, run, state);
            if (run.Status == RunInfo.Completed)
                CheckResult(receipt, run);
            else
                CheckStandingActs(request, run);
        }
    }

    /// <summary>Ending a run for no reason is no way to keep it from waiting.</summary>
    private void CheckCause(Receipt receipt, RunInfo run, string state)
    {
        var request = receipt.Request;
        var wasDeleted = deleted.Contains(request.Number);
        var hasCause = run.Status switch
        {
            RunInfo.Completed => true,
            RunInfo.Failed when run.Reason == ReasonCode.BudgetExceeded => receipt.MayLackTokens,
            // The new defaults have strict checks, which refuse a badly trimmed history and an unused approval.
            RunInfo.Failed when installation.Defaults != "0.5" && run.Reason == ReasonCode.ContractInvalid => run.Detail switch
            {
                { } detail when detail.Contains("a tool's result without its call", StringComparison.Ordinal) => !outside.Trims.IsEmpty,
                { } detail when detail.Contains("an unused approval", StringComparison.Ordinal) => receipt.AnsweredTo is not null,
                _ => false,
            },
            RunInfo.Failed => request.Fate is Fate.FailsBeforePaying or Fate.FailsAfterPaying,
            RunInfo.Cancelled => receipt.IsCancelled || wasDeleted || wasRestored,
            RunInfo.Expired => run.DeadlineAt is { } deadline ? deadline <= installation.Now : wasRestored,
            _ => wasDeleted || wasRestored,
        };
        Require(hasCause, request.Fate == Fate.IsDeclined ? Law.ACertainFailureStaysCertain : Law.NothingWaitsForEver, $"{state}.");
    }

    private void CheckResult(Receipt receipt, RunInfo run)
    {
        var request = receipt.Request;
        var reply = run.Outputs.Values.Single().GetProperty("text").GetString();
        Require(reply == request.WishOf(customer).Reply, Law.ACallerGetsItsOwnResult, $"The reply to r{request.Number} is '{reply}'.");
        Saw(Outcome.DeclineHandled, request.Fate == Fate.IsDeclined);
        if (!receipt.IsApproved)
            return;
        var isUsed = ActsOf(request).Contains(request.Fate == Fate.WaitsAfterPaying ? Target.Mailer : Target.Bank);
        Require(isUsed || run.Missing.Count > 0, Law.NoApprovalIsDropped, $"r{request.Number} has completed, and its approval is unused.");
        Saw(isUsed ? Outcome.ApprovalUsed : Outcome.ApprovalReported);
        if (request.Channel != installation.KeepsAnswers)
            return;
        Require(isUsed, Law.NoApprovalIsDropped, $"The agent of r{request.Number} keeps its answers, yet has not made the approved call.");
        Saw(
            request.Channel == Channel.Hosted ? Outcome.HostedAgentKeptAnswer : Outcome.HandwrittenAgentKeptAnswer,
            receipt is { AskedBy.Instructions: not StrictModel.Cautious, AnsweredTo.Instructions: StrictModel.Cautious }
        );
    }

    private void CheckStandingActs(Request request, RunInfo run)
    {
        var text = $"r{request.Number} is {run.Status} with the standing acts [{string.Join(", ", run.StandingActs)}]";
        var listed = run.StandingActs.ToLookup(act => Tools.TargetOf(act.Split(' ')[1]));
        // A declared undo tells which effect it has reversed, and a clean-up does not.
        var isUndone = request.Channel == Channel.Submission && ActsOf(request).Contains(Target.Returns);
        foreach (var target in ActsOf(request).Where(target => target != Target.Returns && !(target == Target.Stock && isUndone)))
            Require(listed.Contains(target), Law.NoActIsForgotten, $"{text}, but the {target} has acted.");
        foreach (var acts in listed)
        {
            var isDone = acts.Any(act => act.EndsWith("(done)", StringComparison.Ordinal));
            var isTrue = CallsOf(request, acts.Key).Any(call => call.HasActed || !isDone);
            Require(isTrue, Law.NoActIsForgotten, $"{text}, but the {acts.Key} has not acted.");
        }

        Saw(Outcome.StandingActs, listed.Count > 0);
    }

    private bool IsAtRest(Receipt receipt, View view)
    {
        var (request, run) = (receipt.Request, view.Runs.GetValueOrDefault(receipt.RunId));
        var turn = view.TurnOf(request);
        if (turn is not { IsOpen: true } && run is not { IsTerminal: false })
        {
            // Only its caller can repeat a lost submission that is not a turn.
            return run is not null || request.IsTurn || receipt.LostAt is not null || HasLapsed(request.Id);
        }

        // A deletion cancels the turns.
        return !receipt.IsCancelled
            && (turn is not null || !request.IsTurn)
            && (
                (turn is { Status: TurnStatus.Queued } && (run is not null || receipt.LostAt is not null))
                || installation.Now - receipt.LostAt < installation.RepairTime
                || view.Questions.Any(one => one.RunId == receipt.RunId && !answered.Contains((one.RunId, one.QuestionId)))
            );
    }

    private IEnumerable<Request> RivalsOf(Request request) => first.Keys.Where(other => other.Id == request.Id && other != request);
}
