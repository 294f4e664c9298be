using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Questions that steps ask, and their answers.
internal sealed partial class RunDecider
{
    public void InputRequired(InputRequired question)
    {
        var step = IsDoubt(question.QuestionId) ? Update(question.StepId, s => s with { InDoubt = true }) : At(question.StepId);
        var carried = step.Carried?.Id == question.QuestionId ? step.Carried : null;
        var isHold = IsHold(question.QuestionId);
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
            Fail(step.Id, ReasonCode.LivelockStopped, LimitDetails.Questions(context.Limits.MaxQuestions), incidentId: null);
        }
        else if (carried is null && DefaultProblem(question) is { } problem)
        {
            Fail(step.Id, ReasonCode.ContractInvalid, Text.Bounded(problem, 500), incidentId: null);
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
                        AskedAt = (carried is not null || (isHold && IsHold(s.QuestionId)) ? s.AskedAt : null) ?? context.Now,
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
        if (AnswerProblem(step, answer.Answer) is not { } problem)
        {
            Accept(step, answer.Answer, ("by", answer.AnsweredBy));
            return;
        }
        Refuse(ReasonCode.ContractInvalid, $"{problem} The question stays open.");
        Record(
            HistoryEvents.AnswerRefused,
            step.Id,
            step.Attempt,
            [("question", answer.QuestionId), ("by", answer.AnsweredBy), ("reason", ReasonCode.ContractInvalid), ("detail", problem)]
        );
    }

    /// <summary>Says why the default of a new question could never apply; null if it can, or if there is none.</summary>
    private string? DefaultProblem(InputRequired question)
    {
        if (question is not { DefaultAnswer: { } answer, DeadlineMs: { } ms })
            return null;
        var due = context.Now + Milliseconds(ms);
        var what = $"the default answer of question '{question.QuestionId}'";
        return due >= run.DeadlineAt
                ? $"{what} would apply at {due:u}, but the run's deadline is {run.DeadlineAt:u}: shorten the default's time, or give the run a later deadline"
            : AnswerCheck.Mismatch(question, answer) is { } mismatch ? $"{what} does not fit its schema: {mismatch}"
            : null;
    }

    /// <summary>The question's timer also fires at the hold limit of a lock, which is no reason to answer early.</summary>
    private static bool IsDefaultDue(StepState step) =>
        step.Question?.DefaultAnswer is not null && !(step.QuestionEndsAt > step.WaitEndsAt);

    /// <summary>The run takes timers and answers one at a time, so either the default or a person's answer counts.</summary>
    private void ApplyDefault(StepState step)
    {
        var answer = step.Question!.DefaultAnswer!.Value;
        if (AnswerProblem(step, answer) is not { } problem)
        {
            Accept(step, answer, ("default", "true"));
            return;
        }
        Fail(step.Id, ReasonCode.ContractInvalid, $"the default answer was refused: {problem}", incidentId: null);
        Advance();
    }

    private string? AnswerProblem(StepState step, JsonElement answer)
    {
        var added = BytesAdded(step, answer);
        return (step.Answers?.Values.Sum(a => JsonSize.Of(a)) ?? 0) + added > context.Limits.MaxAnswerBytes
                ? $"The answer has {JsonSize.Of(answer)} bytes, and all answers to a step may have {context.Limits.MaxAnswerBytes}. Shorten it, or answer with a reference."
            : StoredBytes + added > context.Limits.MaxStoredBytes
                ? $"The answer of {JsonSize.Of(answer)} bytes exceeds the run's storage limit. Shorten it, or raise the host's Runs:MaxStoredBytes."
            : AnswerCheck.Mismatch(step.Question!, answer);
    }

    // An answer to an id that was asked again replaces the earlier one.
    private static int BytesAdded(StepState step, JsonElement answer) =>
        JsonSize.Of(answer)
        - (step.Answers is { } answers && answers.TryGetValue(step.QuestionId!, out var earlier) ? JsonSize.Of(earlier) : 0);

    private void Accept(StepState step, JsonElement answer, (string Name, string? Value) source)
    {
        var id = step.QuestionId!;
        var answers = step.Answers ?? ImmutableSortedDictionary.Create<string, JsonElement>(StringComparer.Ordinal);
        var texts = step.QuestionTexts ?? ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
        Update(
            step.Id,
            s =>
                s with
                {
                    Answers = answers.SetItem(id, answer),
                    QuestionTexts = texts.SetItem(id, step.Question!.Question),
                    StoredBytes = s.StoredBytes + BytesAdded(step, answer),
                    Question = null,
                    // The answer resolves the effect. If the step is still in doubt, its worker reports that again.
                    InDoubt = s.InDoubt && !IsDoubt(id),
                }
        );
        Record(
            HistoryEvents.QuestionAnswered,
            step.Id,
            step.Attempt,
            [("question", id), source, ("approved", answer.ValueKind == JsonValueKind.True ? "true" : null)]
        );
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

    private static bool IsHold(string? questionId) => questionId?.StartsWith(ReplayPause.QuestionPrefix, StringComparison.Ordinal) is true;

    private static bool IsDoubt(string questionId) =>
        questionId.StartsWith(Contracts.V1.InputRequired.EffectQuestion, StringComparison.Ordinal);
}
