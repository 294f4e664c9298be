using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Forward execution: dispatching steps and handling their results.
internal sealed partial class RunDecider
{
    /// <summary>Dispatches ready steps, skips those that can no longer run, and ends the run when nothing is left to wait for.</summary>
    public void Advance()
    {
        ConfirmCleanUps();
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
        else if (NextToCleanUp() is { } ended)
        {
            StartCleanUp(ended);
            // A clean-up that fails at once has advanced the run itself.
            if (At(ended.Id).Status != StepStatus.CompensationFailed)
                Advance();
        }
        else if (
            !run.Steps.Any(s =>
                s.IsWaitingForLocks
                || s.IsCleanUpDue
                || IsBeingCompensated(s)
                || s.Status is StepStatus.Dispatched or StepStatus.RetryWait or StepStatus.InputWait or StepStatus.BallotWait
            )
        )
            FinishForward();
    }

    private void FinishForward()
    {
        Finish(run.Steps.All(s => s.Status == StepStatus.Done || IsOneOfSeveral(s)) ? RunStatus.Completed : RunStatus.Partial);
        CleanUpAfterEnd();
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
        if (IsOvertaken(step, message))
        {
            Update(step.Id, s => s with { InDoubt = false });
            Stopped(step.Id, run.Reason ?? ReasonCode.Cancelled, "the result arrived after the run had begun to end", incidentId: null);
            Advance();
            return;
        }
        if (WaitsForRight(message))
            return;
        var bytes = JsonSize.Of(message.Output);
        var kept = StoredBytes + bytes;
        var detail =
            bytes > context.Limits.MaxOutputBytes
                ? $"the output has {bytes} bytes, at most {context.Limits.MaxOutputBytes} are allowed: return a reference instead"
            : kept > context.Limits.MaxStoredBytes
                ? $"the output has {bytes} bytes; with it the run would store {kept} of at most {context.Limits.MaxStoredBytes}: raise the host's Runs:MaxStoredBytes, or let the steps return less"
            : RecordsFault(step, message.Records) ?? EventRules.Fault(message.Events ?? []);
        if (detail is not null)
        {
            // The agent did its work and the run cannot use it.
            Update(step.Id, s => s with { InDoubt = true });
            Fail(step.Id, ReasonCode.ContractInvalid, detail, incidentId: null);
        }
        else
        {
            // Before it completes, a step can lack only the votes of its decision.
            ImmutableArray<string> lacks = [.. step.Missing ?? [], .. message.Missing ?? []];
            var missing = lacks.IsEmpty ? null : JournalKind.MissingParts(lacks);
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
                        Contract = plan[step.Id].Compensation is null ? s.Contract : message.Contract ?? s.Contract,
                        StoredBytes = s.StoredBytes + bytes,
                        CompletedAs = position,
                        InDoubt = false,
                        Missing = missing is null ? null : lacks,
                        Detail = missing ?? forgotten ?? s.Detail,
                        Reason = missing is null ? s.Reason : ReasonCode.Degraded,
                        Failures = 0,
                        WaitEndsAt = null,
                        EndedAt = context.Now,
                    }
            );
            Record(
                HistoryEvents.StepCompleted,
                step.Id,
                message.Attempt,
                [("missing", missing), ("forgotten", forgotten), ("eventsRefused", EventsRefusal(message))]
            );
            WriteRecords(step, message.Records);
            Emit(message);
        }
        Advance();
    }

    public void StepFailed(string id, string failureClass, string reason, string? detail, string? incidentId, long? retryAfterMs = null)
    {
        declaredFailed = IsDeclared(failureClass, reason) && !CrashLimit.IsDetail(detail) ? id : null;
        Update(id, s => s with { InDoubt = reason == ReasonCode.InDoubt || HasDoubtOutsideJournal(s) });
        if (run.Ending is null && reason is ReasonCode.UnsupportedVersion or ReasonCode.VersionSkew)
            WaitForAnother(id, StepStatus.RetryWait, reason, detail, incidentId);
        else if (run.Ending is null && reason == ReasonCode.Expired && context.Now >= run.DeadlineAt)
        {
            // The worker has noticed the run's deadline before its timer has arrived.
            Stopped(id, reason, detail, incidentId);
            DeadlinePassed();
        }
        else
            RetryOrFail(id, failureClass, reason, detail, incidentId, retryAfterMs);
    }

    private void RetryOrFail(string id, string failureClass, string reason, string? detail, string? incidentId, long? retryAfterMs)
    {
        if (run.Ending is not null)
            Stopped(id, reason, detail, incidentId);
        else if (excusedTimeout == id)
            Wait(id, StepStatus.RetryWait, Milliseconds(MinDelayMs(At(id))), At(id).Failures, reason, detail, incidentId);
        else if (MayRetry(At(id), failureClass))
            RetryLater(id, StepStatus.RetryWait, PolicyOf(id), reason, detail, incidentId, retryAfterMs ?? BeforeLast(id));
        else
            Fail(id, reason, WithLimits(id, failureClass, reason, detail), incidentId);
        Advance();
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

    private StepInputResult Input(string id) => StepInput.Resolve(plan[id], SourcesOf(id));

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

    // A step's records travel in the same message, and so do its answers, for which the largest input leaves only some room.
    private int InputLimit(string id) =>
        context.Limits.MaxInputBytes
        - (plan[id].Records is { Count: > 0 } ? LockNames.MaxRecordBytes : 0)
        - (At(id).Headway is null ? 0 : Math.Max(0, SentBytes(At(id).Answers) - context.Limits.MaxAnswerBytes));

    private string? TooLarge(string id, JsonElement input)
    {
        var (bytes, limit) = (JsonSize.Of(input), InputLimit(id));
        return bytes <= limit || (bytes <= BodyLimits.Most && JsonSize.Of(Light(input, limit).Input) <= limit)
            ? null
            : $"the input has {bytes} bytes including the outputs of earlier steps; at most {BodyLimits.Most} are allowed: select less with inputFrom, or let those steps return references";
    }

    // No attempt outlives its run.
    private TimeSpan TimeLeft(string id) => Earlier(context.Now + TimeoutOf(plan[id].TimeoutMs), run.DeadlineAt) - context.Now;

    private DateTimeOffset FirstPoll(TimeSpan timeout) =>
        Earlier(context.Now + timeout + context.Limits.QueueAllowance, context.Now + context.Limits.PollInterval);

    private bool IsMovable(StepState step) =>
        step is { Status: StepStatus.Pending, IsWaitingForLocks: false } && (BlockedBy(step) is not null || AwaitedBy(step) is null);

    private StepState? AwaitedBy(StepState step) =>
        IsAskedOfSeveral(step.Id)
            ? FirstDependency(step, static d => d is { Status: not StepStatus.Done, EndedAt: null })
            : FirstDependency(step, static d => d.Status is not StepStatus.Done);

    // A step with several agents continues without those that failed. It is skipped only if all of them were skipped.
    private StepState? BlockedBy(StepState step) =>
        IsAskedOfSeveral(step.Id) && FirstDependency(step, static d => d.Status is not StepStatus.Skipped) is not null
            ? null
            : FirstDependency(step, static d => d.Status is StepStatus.Failed or StepStatus.Skipped or StepStatus.Cancelled);

    // Every decision calls this for every pending step, so it allocates nothing.
    private StepState? FirstDependency(StepState step, Func<StepState, bool> matches)
    {
        var ids = plan[step.Id].DependsOn;
        for (var i = 0; ids is not null && i < ids.Count; i++)
        {
            if (matches(At(ids[i])))
                return At(ids[i]);
        }
        return null;
    }

    private IEnumerable<StepState> DependenciesOf(StepState step) => (plan[step.Id].DependsOn ?? []).Select(id => At(id));

    private TimeSpan TimeoutOf(long? timeoutMs) => timeoutMs is { } ms ? Milliseconds(ms) : context.Limits.DefaultTimeout;

    // Values from messages are clamped: a question may name any number.
    private TimeSpan Milliseconds(long ms) =>
        TimeSpan.FromMilliseconds(Math.Clamp(ms, 0, (long)context.Limits.MaxDeadline.TotalMilliseconds));

    private static DateTimeOffset Earlier(DateTimeOffset a, DateTimeOffset b) => a < b ? a : b;
}
