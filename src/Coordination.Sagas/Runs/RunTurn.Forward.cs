using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Forward execution: dispatching steps, handling their results and retrying.
internal sealed partial class RunTurn
{
    /// <summary>Dispatches ready steps, skips those that can no longer run, and ends the run when nothing is left to wait for.</summary>
    public void Advance()
    {
        ReleaseUnneeded();
        if (run.Ending is not null)
        {
            ContinueEnding();
            return;
        }
        // A step that fails while its input is built may make further steps unreachable or end the run: look again until nothing changes.
        // Every round but the last takes at least one step out of Pending or makes it wait for locks, so the plan's size bounds it.
        while (run.Ending is null && run.Steps.FirstOrDefault(IsMovable) is { } step)
        {
            if (BlockedBy(step) is { } cause)
            {
                Update(step.Id, s => s with { Status = StepStatus.Skipped, Reason = cause.Reason, EndedAt = context.Now });
                Record(HistoryEvents.StepSkipped, step.Id, data: [("because", cause.Id), ("reason", cause.Reason)]);
            }
            else if (IsAskedOfSeveral(step.Id))
                Compare(step.Id);
            else
                Dispatch(step.Id);
        }
        if (run.Ending is not null)
            ContinueEnding();
        else if (
            !run.Steps.Any(s =>
                s.IsWaitingForLocks
                || s.Status is StepStatus.Dispatched or StepStatus.RetryWait or StepStatus.InputWait or StepStatus.BallotWait
            )
        )
            Finish(run.Steps.All(s => s.Status == StepStatus.Done || IsOneOfSeveral(s)) ? RunStatus.Completed : RunStatus.Partial);
    }

    public void StepCompleted(StepCompleted message)
    {
        var step = At(message.StepId);
        if (IgnoresRecords(step, message.Records))
        {
            // The agent has done its work, so unlike other version skew this uses up an attempt.
            Update(step.Id, s => s with { InDoubt = true });
            RetryOrFail(step.Id, FailureClass.Transient, ReasonCode.VersionSkew, RecordsIgnored, incidentId: null, retryAfterMs: null);
            return;
        }
        var bytes = JsonSize.Of(message.Output);
        var kept = StoredBytes + bytes;
        var detail =
            bytes > context.Limits.MaxOutputBytes
                ? $"the output has {bytes} bytes, at most {context.Limits.MaxOutputBytes} are allowed: return a reference instead"
            : kept > context.Limits.MaxStoredBytes
                ? $"the output has {bytes} bytes; with it the run would store {kept} of at most {context.Limits.MaxStoredBytes}: return a reference instead"
            : RecordsFault(step, message.Records);
        if (detail is not null)
        {
            // The agent did its work and the run cannot use it.
            Update(step.Id, s => s with { InDoubt = true });
            Fail(step.Id, ReasonCode.ContractInvalid, detail, incidentId: null);
        }
        else
        {
            var missing = message.Missing is { Count: > 0 } lacks ? $"missing: {string.Join("; ", lacks)}" : null;
            var forgotten = message.Forgotten is { Count: > 0 } left
                ? $"the replay did not request these earlier effects: {string.Join("; ", left)}"
                : null;
            var position = 1 + run.Steps.Max(s => s.CompletedAs ?? 0);
            Update(
                step.Id,
                s =>
                    s with
                    {
                        Status = StepStatus.Done,
                        Output = message.Output,
                        StoredBytes = s.StoredBytes + bytes,
                        CompletedAs = position,
                        InDoubt = false,
                        Missing = missing is null ? null : [.. message.Missing!],
                        Detail = missing ?? forgotten ?? s.Detail,
                        Reason = missing is null ? s.Reason : ReasonCode.Degraded,
                        Failures = 0,
                        WaitEndsAt = null,
                        EndedAt = context.Now,
                    }
            );
            Record(HistoryEvents.StepCompleted, step.Id, message.Attempt, [("missing", missing), ("forgotten", forgotten)]);
            WriteRecords(step, message.Records);
        }
        Advance();
    }

    public void StepFailed(string id, string failureClass, string reason, string? detail, string? incidentId, long? retryAfterMs = null)
    {
        // A worker reports an effect in doubt from the step's journal. The next worker reads the same journal, so its report replaces the earlier one.
        Update(id, s => s with { InDoubt = reason == ReasonCode.InDoubt || (s.InDoubt && s.Reason != ReasonCode.InDoubt) });
        if (run.Ending is null && reason is ReasonCode.UnsupportedVersion or ReasonCode.VersionSkew)
            WaitForAnother(id, StepStatus.RetryWait, reason, detail, incidentId);
        else
            RetryOrFail(id, failureClass, reason, detail, incidentId, retryAfterMs);
    }

    private void RetryOrFail(string id, string failureClass, string reason, string? detail, string? incidentId, long? retryAfterMs)
    {
        if (run.Ending is not null)
            Stopped(id, reason, detail, incidentId);
        else if (MayRetry(At(id), failureClass))
            RetryLater(id, StepStatus.RetryWait, PolicyOf(id), reason, detail, incidentId, retryAfterMs ?? BeforeLast(id));
        else
            Fail(id, reason, detail, incidentId);
        Advance();
    }

    public void InputRequired(InputRequired question)
    {
        var step = IsDoubt(question.QuestionId) ? Update(question.StepId, s => s with { InDoubt = true }) : At(question.StepId);
        if (run.Ending is not null)
        {
            Stopped(step.Id, ReasonCode.Cancelled, detail: null, incidentId: null);
        }
        else if (step.Questions >= context.Limits.MaxQuestions)
        {
            Fail(step.Id, ReasonCode.LivelockStopped, $"asked more than {context.Limits.MaxQuestions} questions", incidentId: null);
        }
        else
        {
            var open = question.DeadlineMs is { } ms ? context.Now + Milliseconds(ms) : run.DeadlineAt;
            Update(
                step.Id,
                s =>
                    s with
                    {
                        Status = StepStatus.InputWait,
                        Reason = IsDoubt(question.QuestionId) ? ReasonCode.InDoubt : s.Reason,
                        Question = question,
                        Questions = s.Questions + 1,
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
        Dispatch(step.Id);
        Advance();
    }

    private static bool IsDoubt(string questionId) =>
        questionId.StartsWith(Contracts.V1.InputRequired.EffectQuestion, StringComparison.Ordinal);

    /// <summary>
    /// Polls an attempt without a result. Waiting for a worker is not a failure, and a worker enforces the timeout of what it claims, so the run checks only for a lost
    /// command or result. For external workers, which do not claim commands, the run enforces the timeout itself.
    /// </summary>
    private void TimedOut(StepState step)
    {
        var poll = context.Poll;
        var compensating = step.Status == StepStatus.Compensating;
        switch (poll.State)
        {
            case AttemptState.Queued:
                actions.Add(new RunAction.Leave(compensating ? CompensateCommand(step) : Command(step, Input(step.Id).Input!.Value)));
                LookAgain(step, context.Now + context.Limits.LookAgain);
                break;
            case AttemptState.Claimed:
                LookAgain(step, context.Now + context.Limits.LookAgain);
                break;
            case AttemptState.Over when poll.Since < context.Limits.LookAgain:
                LookAgain(step, context.Now + context.Limits.LookAgain - poll.Since);
                break;
            case AttemptState.Over:
                AnswerLost(step, compensating);
                break;
            case AttemptState.Withdrawn:
                AskAgain(step);
                break;
            case AttemptState.Held:
                LookAgain(step, context.Now + context.Limits.LookAgain);
                break;
            case AttemptState.Sent when poll.Until > context.Now:
                LookAgain(step, poll.Until.Value);
                break;
            case AttemptState.Unknown when step.SentAt + TimeOf(step) + context.Limits.QueueAllowance is { } end && end > context.Now:
                LookAgain(step, end);
                break;
            default:
                var agentType = compensating ? plan[step.Id].Compensation!.AgentType : plan[step.Id].AgentType;
                actions.Add(new RunAction.CancelStep(step.Id, step.Attempt, agentType, Force: true));
                Unanswered(
                    step.Id,
                    compensating,
                    FailureClass.Timeout,
                    ReasonCode.DeadlineExceeded,
                    "the attempt timed out without a result"
                );
                break;
        }
    }

    /// <summary>Polls one attempt. If another is due, the timer fires again immediately.</summary>
    private void PollFirst()
    {
        var first = RunTimers.NextToPoll(run);
        foreach (var ended in run.Steps.Where(step => step.LookBy is not null && !RunTimers.IsUnderWay(step)))
            Update(ended.Id, s => s with { LookBy = null });
        if (first is not null)
            TimedOut(first);
    }

    private TimeSpan TimeOf(StepState step) =>
        TimeoutOf(step.Status == StepStatus.Compensating ? plan[step.Id].Compensation!.TimeoutMs : plan[step.Id].TimeoutMs);

    private void LookAgain(StepState step, DateTimeOffset at) =>
        Update(step.Id, s => s.LookBy is null ? s with { LookAt = at } : s with { LookBy = WithinStartLimit(s, at) });

    /// <summary>Handles a lost result. The step did not fail, so it resumes from its journal regardless of the retry policy, a limited number of times.</summary>
    private void AnswerLost(StepState step, bool compensating)
    {
        if (context.Poll.Parked is { } parked)
            Unanswered(step.Id, compensating, FailureClass.Permanent, parked.Reason, parked.Detail);
        else if (step.Failures + 1 < MostLost && (compensating || run.Ending is null))
            RetryLater(
                step.Id,
                compensating ? StepStatus.CompensationWait : StepStatus.RetryWait,
                context.Limits.DefaultRetry,
                ReasonCode.DeadlineExceeded,
                Lost,
                incidentId: null
            );
        else
            Unanswered(step.Id, compensating, FailureClass.Transient, ReasonCode.DeadlineExceeded, Lost);
    }

    private const int MostLost = 3;
    private const string Lost = "the attempt ended, but its result did not arrive";

    private void Unanswered(string id, bool compensating, string failureClass, string reason, string detail)
    {
        Update(id, s => s with { InDoubt = true });
        if (compensating)
            CompensationFailed(id, failureClass, reason, detail, incidentId: null);
        else
            StepFailed(id, failureClass, reason, detail, incidentId: null);
    }

    private void Dispatch(string id)
    {
        if (context.Now >= run.DeadlineAt)
        {
            DeadlinePassed();
            return;
        }
        if (!HoldsRunLocks(id))
            return;
        var step = plan[id];
        var resolved = Input(id);
        if ((resolved.Fault ?? TooLarge(id, resolved.Input!.Value)) is { } fault)
        {
            Fail(id, ReasonCode.ContractInvalid, fault, incidentId: null);
            return;
        }
        if (step.Decision is { } decision && At(id).Decision is null)
        {
            AskForDecision(id, decision, resolved.Input!.Value);
            return;
        }
        if (!HoldsLocks(id, undo: false))
            return;
        Update(id, s => s with { StartedAt = s.StartedAt ?? context.Now });
        var sent = NextAttempt(id, StepStatus.Dispatched, TimeLeft(id), run.DeadlineAt);
        actions.Add(Command(sent, resolved.Input!.Value));
        Record(HistoryEvents.StepDispatched, id, sent.Attempt);
    }

    /// <summary>Begins the next attempt of a step or of its compensation.</summary>
    private StepState NextAttempt(string id, StepStatus status, TimeSpan timeout, DateTimeOffset waitEndsAt)
    {
        var sent = At(id) with
        {
            Status = status,
            Attempt = At(id).Attempt + 1,
            Percent = null,
            ProgressSequence = null,
            Note = null,
            SentAt = context.Now,
            WaitEndsAt = waitEndsAt,
            LookAt = null,
        };
        return Update(id, _ => sent with { LookBy = WithinStartLimit(sent, FirstPoll(timeout)) });
    }

    private StepInputResult Input(string id) => StepInput.Resolve(plan[id], Outputs());

    private RunAction.Dispatch Command(StepState step, JsonElement input)
    {
        var (light, bodies) = Light(input, InputLimit(step.Id));
        return new RunAction.Dispatch(step.Id, step.Attempt, light, TimeLeft(step.Id), step.Answers, step.Decision) { Bodies = bodies };
    }

    /// <summary>Extracts the largest members of an input that is too large for a message, as several small outputs can be together.</summary>
    private static (JsonElement Input, IReadOnlyDictionary<string, byte[]> Bodies) Light(JsonElement input, int limit)
    {
        if (JsonSize.Of(input) <= limit)
            return (input, ImmutableDictionary<string, byte[]>.Empty);
        var parts = new LargeParts();
        return (parts.TakeMembersFrom(input, limit), parts.Bodies);
    }

    // A step's records travel in the same message.
    private int InputLimit(string id) => context.Limits.MaxInputBytes - (plan[id].Records is { Count: > 0 } ? LockNames.MaxRecordBytes : 0);

    private string? TooLarge(string id, JsonElement input)
    {
        var (bytes, limit) = (JsonSize.Of(input), InputLimit(id));
        return bytes <= limit || (bytes <= BodyLimits.Most && JsonSize.Of(Light(input, limit).Input) <= limit)
            ? null
            : $"the input has {bytes} bytes including the outputs of earlier steps; at most {BodyLimits.Most} are allowed";
    }

    // No attempt outlives its run.
    private TimeSpan TimeLeft(string id) => Earlier(context.Now + TimeoutOf(plan[id].TimeoutMs), run.DeadlineAt) - context.Now;

    private DateTimeOffset FirstPoll(TimeSpan timeout) =>
        Earlier(context.Now + timeout + context.Limits.QueueAllowance, context.Now + context.Limits.LookAgain);

    private bool IsMovable(StepState step) =>
        step is { Status: StepStatus.Pending, IsWaitingForLocks: false }
        && (
            BlockedBy(step) is not null
            || DependenciesOf(step).All(d => d.Status == StepStatus.Done || (IsAskedOfSeveral(step.Id) && d.EndedAt is not null))
        );

    // A step with several agents continues without those that failed. It is skipped only if all of them were skipped.
    private StepState? BlockedBy(StepState step) =>
        IsAskedOfSeveral(step.Id) && DependenciesOf(step).Any(d => d.Status is not StepStatus.Skipped)
            ? null
            : DependenciesOf(step).FirstOrDefault(d => d.Status is StepStatus.Failed or StepStatus.Skipped or StepStatus.Cancelled);

    private IEnumerable<StepState> DependenciesOf(StepState step) => (plan[step.Id].DependsOn ?? []).Select(id => At(id));

    private bool MayRetry(StepState step, string failureClass)
    {
        var mandatory = plan[step.Id].Optional is not true;
        return IsRetryable(failureClass) && (step.Failures + 1 < PolicyOf(step.Id).MaxAttempts || (mandatory && IsPivotPassed()));
    }

    /// <summary>Delays the last attempt, because quick retries would all hit the same outage. It does not apply if the plan has a retry policy.</summary>
    private long? BeforeLast(string id) =>
        plan[id].Retry is null && At(id).Failures + 2 == context.Limits.DefaultRetry.MaxAttempts
            ? (long)(context.Limits.OutageAllowance.TotalMilliseconds * (1 + context.Jitter / 2))
            : null;

    // An unrequested "cancelled" means that the worker abandoned the attempt, not the step.
    private static bool IsRetryable(string failureClass) =>
        failureClass is FailureClass.Transient or FailureClass.Timeout or FailureClass.Cancelled;

    private void RetryLater(
        string id,
        StepStatus wait,
        RetryPolicy policy,
        string reason,
        string? detail,
        string? incidentId,
        long? retryAfterMs = null
    )
    {
        var failed = At(id);
        // Add jitter even to a requested delay. Otherwise all steps that were rejected together would retry together.
        var delay = Milliseconds(retryAfterMs ?? 0) + RetryDelay(policy, failed.Failures + 1);
        Wait(id, wait, delay, failed.Failures + 1, reason, detail, incidentId);
    }

    private void Wait(string id, StepStatus wait, TimeSpan delay, int failures, string reason, string? detail, string? incidentId)
    {
        var step = Update(
            id,
            s =>
                s with
                {
                    Status = wait,
                    Failures = failures,
                    Reason = reason,
                    Detail = detail,
                    IncidentId = incidentId,
                    WaitEndsAt = context.Now + delay,
                }
        );
        Record(
            wait == StepStatus.RetryWait ? HistoryEvents.StepRetry : HistoryEvents.CompensationRetry,
            id,
            step.Attempt,
            [("reason", reason), ("detail", detail), ("incident", incidentId), ("delayMs", $"{delay.TotalMilliseconds:0}")]
        );
    }

    private TimeSpan RetryDelay(RetryPolicy policy, int failures)
    {
        var standard = context.Limits.DefaultRetry;
        var first = policy.BaseDelayMs ?? standard.BaseDelayMs ?? 200;
        var cap = policy.MaxDelayMs ?? standard.MaxDelayMs ?? 20_000;
        if (failures >= policy.MaxAttempts)
        {
            // After the pivot, retries continue past the policy's attempts until the deadline. A policy without backoff must not become a busy loop.
            first = Math.Max(first, standard.BaseDelayMs ?? 200);
            cap = Math.Max(cap, standard.MaxDelayMs ?? 20_000);
        }
        var ceiling = Backoff.After(failures - 1, TimeSpan.FromMilliseconds(first), TimeSpan.FromMilliseconds(cap));
        return TimeSpan.FromMilliseconds(ceiling.TotalMilliseconds * context.Jitter);
    }

    /// <summary>Redispatches a step whose agent could not read the input to an agent with another contract. Each contract is tried once.</summary>
    public bool IsForAnother(StepFailed failed)
    {
        if (failed.Contract is not { } unread || run.Ending is not null || plan[failed.StepId].Contract is not null)
            return false;
        ImmutableArray<string> all = [.. At(failed.StepId).Unread ?? [], unread];
        if (context.Contracts.Except(all, StringComparer.Ordinal).Order(StringComparer.Ordinal).FirstOrDefault() is not { } other)
            return false;
        Update(failed.StepId, s => s with { Contract = other, Unread = all });
        Wait(
            failed.StepId,
            StepStatus.RetryWait,
            TimeSpan.Zero,
            At(failed.StepId).Failures,
            failed.Reason,
            failed.Detail,
            failed.IncidentId
        );
        return true;
    }

    /// <summary>Retries a step that reached an incompatible worker. This is not a failure, because a compatible worker may exist or start later.</summary>
    private void WaitForAnother(string id, StepStatus wait, string reason, string? detail, string? incidentId)
    {
        var delay = Backoff.After(At(id).Attempt - 1, FirstAnother, LastAnother) * (0.5 + context.Jitter);
        Wait(id, wait, delay, At(id).Failures, reason, detail, incidentId);
    }

    private static readonly TimeSpan FirstAnother = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LastAnother = TimeSpan.FromMinutes(2);

    private RetryPolicy PolicyOf(string id) => plan[id].Retry ?? context.Limits.DefaultRetry;

    private TimeSpan TimeoutOf(long? timeoutMs) => timeoutMs is { } ms ? Milliseconds(ms) : context.Limits.DefaultTimeout;

    // Values from messages are clamped: a question may name any number.
    private TimeSpan Milliseconds(long ms) =>
        TimeSpan.FromMilliseconds(Math.Clamp(ms, 0, (long)context.Limits.MaxDeadline.TotalMilliseconds));

    private static DateTimeOffset Earlier(DateTimeOffset a, DateTimeOffset b) => a < b ? a : b;
}
