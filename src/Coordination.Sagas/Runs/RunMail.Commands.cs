using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// The commands that execute and compensate steps.
internal sealed partial class RunMail
{
    private (IStepMessage Message, string AgentType, Envelope Envelope) Command(
        RunSaga saga,
        RunState run,
        RunAction command,
        Envelope cause,
        IReadOnlySet<string> external,
        long? fencingToken
    )
    {
        if (command is RunAction.Dispatch step)
        {
            var execute = Execute(run, step, external.Contains(run[step.StepId].AgentType)) with
            {
                Budgeted = saga.Budgets is null ? null : true,
                WorkLeftMs = StepHeadway.WorkLeftMs(run[step.StepId]),
                FencingToken = run.IsLocked(step.StepId) ? fencingToken : null,
                Records = run[step.StepId].Records,
                Priority = saga.Priority,
                FairnessKey = saga.FairnessKey,
                RootRunId = run[step.StepId].OriginalRootId ?? RootOf(saga),
                Continuation = run[step.StepId].Continuation,
                Request = StoredRequest.Read(saga.Request),
            };
            return (execute, execute.AgentType, Step(saga, cause, step.StepId, step.Attempt, run.DeadlineAt));
        }
        var undo = (RunAction.Compensate)command;
        var compensate = Undo(run, undo) with
        {
            FencingToken = run.IsLocked(undo.StepId) ? fencingToken : null,
            Records = run[undo.StepId].Records,
            Priority = saga.Priority,
            FairnessKey = saga.FairnessKey,
            RootRunId = run[undo.StepId].OriginalRootId ?? RootOf(saga),
            Continuation = run[undo.StepId].Continuation,
            Request = StoredRequest.Read(saga.Request),
        };
        // A state of an earlier release may lack the time of sending.
        var deadline = run.LatestUndo(limits, run[undo.StepId].SentAt ?? run.StartedAt);
        return (compensate, compensate.AgentType, Step(saga, cause, undo.StepId, undo.Attempt, deadline));
    }

    /// <summary>An older host stored no root. The transaction id is the root's id in every tree that the library has submitted.</summary>
    private static Guid? RootOf(RunSaga saga) => saga.ParentRunId is null ? null : saga.TreeRootId ?? saga.TransactionId;

    private static TimeSpan TimeOf(RunAction command) =>
        command is RunAction.Dispatch step ? step.Timeout : ((RunAction.Compensate)command).Timeout;

    private ExecuteStep Execute(RunState run, RunAction.Dispatch step, bool isExternal)
    {
        var planned = run.Plan.Steps.First(s => s.Id == step.StepId);
        return new()
        {
            RunId = run.RunId,
            StepId = step.StepId,
            Attempt = step.Attempt,
            AgentType = run[step.StepId].AgentType,
            Contract = BodyContract.Of(
                planned.Contract ?? run[step.StepId].Contract,
                step.Input,
                hasRecords: !isExternal && run[step.StepId].Records is not null,
                isContinued: !isExternal && run[step.StepId].Continuation is not null
            ),
            Input = step.Input,
            OmittedInput = planned.OmittedInput,
            TimeoutMs = Milliseconds(step.Timeout),
            Answers = step.Answers,
            Decision = step.Decision,
            Retry = planned.Retry,
            RenewsTimeout = StepHeadway.HasOwnLimit(planned, limits) ? null : true,
            LockTemplates = LockTemplatesOf(planned),
            HoldLeftMs = HoldLeftOf(run, run[step.StepId]),
        };
    }

    private static long? HoldLeftOf(RunState run, StepState step) =>
        step.SentAt is { } sent && run.Locks?.EndOf(step.Locks, sent) is { } end
            ? Math.Clamp((long)(end - sent).TotalMilliseconds, 0, Milliseconds(ReplayPause.MaxLockHold))
            : null;

    private static string[]? LockTemplatesOf(PlanStep step) =>
        (step.Locks ?? []).Concat(step.Records ?? []).Where(name => LockNames.Pointers(name).Any()).ToArray() is [_, ..] templates
            ? templates
            : null;

    private static CompensateStep Undo(RunState run, RunAction.Compensate undo)
    {
        var step = run.Plan.Steps.First(s => s.Id == undo.StepId);
        var (plan, cleanUp) = (run.CompensationOf(step.Id)!, run[step.Id].CleanUp);
        return new CompensateStep
        {
            RunId = run.RunId,
            StepId = undo.StepId,
            Attempt = undo.Attempt,
            AgentType = plan.AgentType,
            Contract =
                cleanUp?.CommandContract
                ?? (plan.AgentType == step.AgentType ? TurnContract.Unmark(run[undo.StepId].Contract ?? step.Contract) : null),
            Input = undo.LightInput ?? plan.Input ?? OwnInput(run, step),
            OmittedInput = plan.Input is null ? step.OmittedInput : null,
            RequestedAfterAttempt = run[undo.StepId].UndoRequestedAfter,
            Output = cleanUp is null ? run[undo.StepId].Output!.Value : EmptyObject,
            TimeoutMs = Milliseconds(undo.Timeout),
        };
    }

    // A compensation without its own input receives the step's input.
    private static JsonElement OwnInput(RunState run, PlanStep step)
    {
        var outputs = run.Steps.Where(s => s.Output is not null).ToDictionary(s => s.Id, s => s.Output!.Value, StringComparer.Ordinal);
        return StepInput.Resolve(step, outputs).Input ?? EmptyObject;
    }

    // At least 1 ms, because a timeout of zero would be rejected.
    private static long Milliseconds(TimeSpan time) => Math.Max(1, (long)Math.Ceiling(time.TotalMilliseconds));

    private static readonly JsonElement EmptyObject = JsonSerializer.Deserialize<JsonElement>("{}");
}
