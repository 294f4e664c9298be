using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Questions that steps ask, and their answers.
internal sealed partial class RunTurn
{
    public void InputRequired(InputRequired question)
    {
        var step = IsDoubt(question.QuestionId) ? Update(question.StepId, s => s with { InDoubt = true }) : At(question.StepId);
        var carried = step.Carried?.Id == question.QuestionId ? step.Carried : null;
        var isHold = question.QuestionId.StartsWith(ReplayPause.QuestionPrefix, StringComparison.Ordinal);
        if (run.Ending is not null)
        {
            Stopped(step.Id, ReasonCode.Cancelled, detail: null, incidentId: null);
        }
        else if (carried is not null && step.Question is null)
        {
            // The answer arrived while this attempt was running.
            Update(step.Id, s => s with { Status = StepStatus.InputWait, Carried = null });
            Dispatch(step.Id);
        }
        else if (carried is null && (isHold ? step.ReplayHolds ?? 0 : step.Questions) >= context.Limits.MaxQuestions)
        {
            Fail(step.Id, ReasonCode.LivelockStopped, $"asked more than {context.Limits.MaxQuestions} questions", incidentId: null);
        }
        else
        {
            if (isHold && question is { PausesLimits: true, ResumeAfterMs: { } interval })
                PauseLimits(step.Id, Milliseconds(interval) + ReplayPause.ForReplay);
            var open = question.DeadlineMs is { } ms ? carried?.EndsAt ?? context.Now + Milliseconds(ms) : run.DeadlineAt;
            // Each round is an attempt with two history entries, so a worker cannot make the host spin.
            var resumesAt = question.ResumeAfterMs is { } after ? context.Now + Milliseconds(Math.Max(after, step.Attempt * 10L)) : open;
            Update(
                step.Id,
                s =>
                    s with
                    {
                        Status = StepStatus.InputWait,
                        Reason = IsDoubt(question.QuestionId) ? ReasonCode.InDoubt : s.Reason,
                        // A carried question keeps the attempt that asked it first, which identifies it for notifications.
                        Question = carried is null ? question : s.Question,
                        Questions = s.Questions + (carried is null && !isHold ? 1 : 0),
                        ReplayHolds = carried is null && isHold ? (s.ReplayHolds ?? 0) + 1 : s.ReplayHolds,
                        Carried = null,
                        ResumesAt = resumesAt < open ? resumesAt : null,
                        WaitEndsAt = Earlier(open, run.DeadlineAt),
                    }
            );
            Record(HistoryEvents.QuestionAsked, step.Id, question.Attempt, [("question", question.QuestionId)]);
        }
        Advance();
    }

    public void InputAnswered(InputAnswered answer)
    {
        var step = At(answer.StepId);
        var bytes = JsonSize.Of(answer.Answer);
        var answers = step.Answers ?? ImmutableSortedDictionary.Create<string, JsonElement>(StringComparer.Ordinal);
        // An answer to an id that was asked again replaces the earlier one.
        var added = bytes - (answers.TryGetValue(answer.QuestionId, out var earlier) ? JsonSize.Of(earlier) : 0);
        var isTooLarge =
            StoredBytes + added > context.Limits.MaxStoredBytes
            || answers.Values.Sum(a => JsonSize.Of(a)) + added > context.Limits.MaxAnswerBytes;
        var problem = isTooLarge
            ? $"The answer of {bytes} bytes exceeds the run's storage limit."
            : AnswerCheck.Mismatch(step.Question!, answer.Answer);
        if (problem is not null)
        {
            Refuse(ReasonCode.ContractInvalid, $"{problem} The question stays open.");
            Record(
                HistoryEvents.AnswerRefused,
                step.Id,
                step.Attempt,
                [("question", answer.QuestionId), ("by", answer.AnsweredBy), ("reason", ReasonCode.ContractInvalid), ("detail", problem)]
            );
            return;
        }
        Update(
            step.Id,
            s =>
                s with
                {
                    Answers = answers.SetItem(answer.QuestionId, answer.Answer),
                    StoredBytes = s.StoredBytes + added,
                    Question = null,
                    // The answer resolves the effect. If the step is still in doubt, its worker reports that again.
                    InDoubt = s.InDoubt && !IsDoubt(answer.QuestionId),
                }
        );
        Record(HistoryEvents.QuestionAnswered, step.Id, step.Attempt, [("question", answer.QuestionId), ("by", answer.AnsweredBy)]);
        if (step.Status == StepStatus.InputWait)
            Dispatch(step.Id);
        Advance();
    }

    /// <summary>Dispatches a step that also waits for something else. People can still answer its question while the attempt runs.</summary>
    private void ResumeWithOpenQuestion(string id)
    {
        Update(id, s => s with { Carried = new CarriedQuestion(s.QuestionId!, s.QuestionEndsAt ?? s.WaitEndsAt!.Value) });
        Dispatch(id);
        Advance();
    }

    /// <summary>Whether the agent has ended, or awaits only other things. A retry, a backoff or a stop interrupts it before it can ask again.</summary>
    private static bool HasWithdrawnQuestion(StepState step) =>
        step.Status is not (StepStatus.Dispatched or StepStatus.InputWait or StepStatus.RetryWait)
        || step.Wait?.Reason is WaitReason.Sleep or WaitReason.Message or WaitReason.ChildRuns;

    private static bool IsDoubt(string questionId) =>
        questionId.StartsWith(Contracts.V1.InputRequired.EffectQuestion, StringComparison.Ordinal);
}
