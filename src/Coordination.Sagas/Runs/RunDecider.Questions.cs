using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Questions that steps ask, and their answers.
internal sealed partial class RunDecider
{
    /// <summary>Each decision stores the step's content again, so the texts of further questions would make every answer cost more than the last.</summary>
    private const int MaxKeptTexts = 50;

    private static readonly JsonElement ShortAnswer = JsonElement.Parse("false");

    private static readonly ImmutableSortedDictionary<string, JsonElement> NoAnswers = ImmutableSortedDictionary.Create<
        string,
        JsonElement
    >(StringComparer.Ordinal);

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
        else if (IsAllowedByBudget(step))
        {
            GoOnUnderBudget(step.Id);
        }
        else if (carried is null && QuestionLimit(step, question) is { } limit)
        {
            Fail(step.Id, ReasonCode.LivelockStopped, limit, incidentId: null);
        }
        else if (carried is null && (RoomProblem(step, question) ?? DefaultProblem(question)) is { } problem)
        {
            Fail(step.Id, ReasonCode.ContractInvalid, Text.Bounded(problem, 500), incidentId: null);
        }
        else
        {
            if (isHold && question is { PausesLimits: true, ResumeAfterMs: { } interval })
                PauseLimits(step.Id, Milliseconds(interval) + ReplayPause.ForReplay);
            var open = question.DeadlineMs is { } ms ? carried?.EndsAt ?? context.Now + Milliseconds(ms) : run.DeadlineAt;
            var resumesAt = question.ResumeAfterMs is { } after ? context.Now + Milliseconds(Math.Max(after, MinDelayMs(step))) : open;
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
            Accept(step, answer.Answer, answer.AnsweredBy);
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
            Accept(step, answer, by: null);
            return;
        }
        Fail(step.Id, ReasonCode.ContractInvalid, $"the default answer was refused: {problem}", incidentId: null);
        Advance();
    }

    private string? AnswerProblem(StepState step, JsonElement answer) =>
        SizeLimit(step, step.Question!, answer) is { } limit
            ? $"The answer has {JsonSize.Of(answer)} bytes, and {limit}. Shorten it, or answer with a reference."
            : AnswerCheck.Mismatch(step.Question!, answer);

    /// <summary>Nobody should be asked a question whose answer could not be stored.</summary>
    private string? RoomProblem(StepState step, InputRequired question) =>
        question.AnswerIsProgress is true && !IsHold(question.QuestionId) && SizeLimit(step, question, ShortAnswer) is { } limit
            ? $"question '{question.QuestionId}' could not be answered, because {limit}: continue in a new run"
            : null;

    /// <summary>Returns the limit that the answer would exceed, or null.</summary>
    private string? SizeLimit(StepState step, InputRequired question, JsonElement answer)
    {
        var answers = (step.Answers ?? NoAnswers).SetItem(question.QuestionId, answer);
        var (bytes, limit) = question.AnswerIsProgress is true
            ? (SentBytes(answers), RunLimits.MaxAnswerBytesOfLongStep)
            : (answers.Values.Sum(one => JsonSize.Of(one)), context.Limits.MaxAnswerBytes);
        return bytes > limit ? LimitDetails.AnswerBytes(limit)
            : StoredBytes + BytesAdded(step, question.QuestionId, answer) > context.Limits.MaxStoredBytes
                ? LimitDetails.StoredBytes(context.Limits.MaxStoredBytes)
            : null;
    }

    /// <summary>The size of the answers and their ids in a command.</summary>
    private static int SentBytes(IReadOnlyDictionary<string, JsonElement>? answers) =>
        answers is null ? 0 : JsonSerializer.SerializeToUtf8Bytes(answers, ContractJson.Options).Length;

    // An answer to an id that was asked again replaces the earlier one.
    private static int BytesAdded(StepState step, string id, JsonElement answer) =>
        JsonSize.Of(answer) - (step.Answers is { } answers && answers.TryGetValue(id, out var earlier) ? JsonSize.Of(earlier) : 0);

    /// <summary>Stores the answer of a person or, without one, the question's default.</summary>
    private void Accept(StepState step, JsonElement answer, string? by)
    {
        var id = step.QuestionId!;
        var answers = step.Answers ?? NoAnswers;
        var texts = step.QuestionTexts ?? ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
        Update(
            step.Id,
            s =>
                s with
                {
                    Answers = answers.SetItem(id, answer),
                    QuestionTexts =
                        texts.Count < MaxKeptTexts || texts.ContainsKey(id) ? texts.SetItem(id, step.Question!.Question) : texts,
                    Headway = HeadwayAfter(step, answer, isByPerson: by is not null),
                    StoredBytes = s.StoredBytes + BytesAdded(step, id, answer),
                    Question = null,
                    // The answer resolves the effect. If the step is still in doubt, its worker reports that again.
                    InDoubt = s.InDoubt && !IsDoubt(id),
                }
        );
        Record(
            HistoryEvents.QuestionAnswered,
            step.Id,
            step.Attempt,
            [
                ("question", id),
                by is null ? ("default", "true") : ("by", by),
                ("approved", answer.ValueKind == JsonValueKind.True ? "true" : null),
            ]
        );
        if (step.Status == StepStatus.InputWait && StepHeadway.AsksForMoreWork(step.Question) && answer.ValueKind != JsonValueKind.True)
            Fail(step.Id, ReasonCode.LivelockStopped, "an operator has not allowed the step to go on", incidentId: null);
        else if (step.Status == StepStatus.InputWait)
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
