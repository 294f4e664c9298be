using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

// Asking for locks, and releasing them. The rules only state what the run wants: the driver compares that with the lock table, and decides again with the grants.
internal sealed partial class RunDecider
{
    /// <summary>Continues the steps whose locks have been granted, and stops the holders that an operator has released.</summary>
    private void LocksChanged()
    {
        if (!run.IsActive)
            return;
        foreach (var (key, by) in context.Revoked)
            Revoke(key, by);
        var hasMoved = false;
        foreach (var id in run.Steps.Select(s => s.Id))
        {
            var step = At(id);
            if (!step.IsWaitingForLocks || !context.Granted.ContainsKey(step.Locks is { } own ? new LockKey(id, own.Undo) : LockKey.Run))
                continue;
            hasMoved = true;
            Resume(id, agoMs: 0);
            if (step.Status == StepStatus.CompensationWait)
                Compensate(id);
            else
                Dispatch(id);
        }
        if (hasMoved && !run.IsTerminal)
            Advance();
    }

    /// <summary>Whether the run has its own locks, if it needs any. If not, it asks for them and the step waits.</summary>
    private bool HoldsRunLocks(string id)
    {
        if (run.Plan.Locks is not { Count: > 0 } || run.Locks!.Hold is { GrantedAt: not null })
            return true;
        var scope = ScopeOfSteps!;
        var request =
            run.Locks.Hold
            ?? new LockHold
            {
                Names = scope.Names,
                Scope = run.Locks.Outer?.Path ?? "",
                Path = scope.Path,
                AskedAt = context.Now,
            };
        var isGranted = context.Granted.ContainsKey(LockKey.Run);
        var hold = isGranted ? Grant(stepId: null, request, run.Plan.HoldMs) : request;
        run = run with { Locks = run.Locks with { Hold = hold } };
        if (!isGranted)
            WaitForLocks(id, request);
        return isGranted;
    }

    /// <summary>Whether the step or its compensation has its locks, if it needs any. If not, it asks for them and waits, or it fails.</summary>
    private bool HoldsLocks(string id, bool undo)
    {
        if (run.Locks is null || At(id).Locks is { GrantedAt: not null })
            return true;
        var (request, problem) = At(id).Locks is { } waiting ? (waiting, null) : Request(id, undo);
        if (problem is not null)
            return RefuseLocks(id, undo, problem.Code, $"{problem.Path}: {problem.Message}");
        if (request is null)
            return true;
        Update(id, s => s with { Locks = request });
        if (!context.Granted.TryGetValue(new LockKey(id, undo), out var records))
        {
            WaitForLocks(id, request);
            return false;
        }
        if (RecordTable.Fault(records.Select(one => (one.Key, one.Value.Value))) is { } fault)
            return RefuseLocks(id, undo, ReasonCode.ContractInvalid, fault);
        var hold = Grant(id, request, plan[id].HoldMs, RecordVersions.Write(records)) with { FirstAttempt = At(id).Attempt + 1 };
        Update(id, s => s with { Locks = hold, Records = records.Count == 0 ? null : records });
        return true;
    }

    private LockScope? ScopeOfSteps => LockCheck.ScopeOfSteps(run.Plan, run.RunId, run.Locks?.Outer);

    private (LockHold? Request, Problem? Problem) Request(string id, bool undo)
    {
        var scope = ScopeOfSteps;
        if (!LockNames.AreUsed(plan[id]) && !(undo && scope is not null))
            return default;
        var position = SeveralAgents.Collapse(run.Plan).Steps.TakeWhile(step => step.Id != id).Count();
        var asked = new LockCheck(run.Locks!.Outer, run.Locks.Submitter, context.Teams).Resolve(
            plan[id],
            position,
            scope,
            Input(id).Input,
            isComplete: true
        );
        if (asked.Problems is [var problem, ..])
            return (null, problem);
        var request = new LockHold
        {
            // A compensation can outlast the holder above it, so it takes that holder's names itself.
            Names = undo && scope is not null ? scope.Names : asked.Names,
            Records = asked.Records.IsEmpty ? null : asked.Records,
            Scope = scope?.Path ?? "",
            Path = $"{scope?.Path}{run.RunId:N}{(undo ? '!' : ':')}{id}/",
            AgentType = undo ? run.CompensationOf(id)!.AgentType : plan[id].AgentType,
            Undo = undo,
            AskedAt = context.Now,
        };
        return (request, null);
    }

    private bool RefuseLocks(string id, bool undo, string reason, string detail)
    {
        Update(id, s => s with { Locks = null });
        if (undo)
            CompensationFailed(id, FailureClass.Permanent, reason, detail, incidentId: null);
        else
            Fail(id, reason, detail, incidentId: null);
        return false;
    }

    private void WaitForLocks(string id, LockHold request)
    {
        var status = request.Undo ? StepStatus.CompensationWait : StepStatus.Pending;
        Update(id, s => s with { Status = status, WaitEndsAt = null });
        BeginSuspension(id, WaitReason.Lock, Text.Bounded(LockNames.Describe(request.Names), 500), remainingMs: null, status);
    }

    private LockHold Grant(string? stepId, LockHold request, long? holdMs, string? records = null)
    {
        Record(
            HistoryEvents.LockGranted,
            stepId,
            data: [("locks", Listed(request)), ("lockWaitMs", Since(request.AskedAt)), (RecordVersions.Member, records)]
        );
        return request with
        {
            GrantedAt = context.Now,
            EndsAt = context.Now + (holdMs is { } ms ? TimeSpan.FromMilliseconds(ms) : context.Limits.DefaultHold),
        };
    }

    /// <summary>Releases every lock that the state no longer needs. Every path that ends a step or a run passes through here.</summary>
    private void ReleaseUnneeded()
    {
        if (run.Locks is null)
            return;
        foreach (var step in run.Steps.Where(step => step.Locks is { } hold && !NeedsLocks(step, hold)))
            Release(step.Id);
        if (run.Locks.Hold is { } own && !RunNeedsLocks(own))
            Release(stepId: null);
    }

    // A step keeps its locks for its clean-up, so that no other run sees what it has reserved and will release.
    private static bool NeedsLocks(StepState step, LockHold hold) =>
        hold.Undo || (step.CleanUp is not null && hold.GrantedAt is not null)
            ? step.IsCleanUpDue || step.Status is StepStatus.Compensating or StepStatus.CompensationWait
            : step.Status is StepStatus.Pending or StepStatus.Dispatched or StepStatus.RetryWait or StepStatus.InputWait;

    // A run keeps its own locks through its compensation, so that no other run sees half of it.
    private bool RunNeedsLocks(LockHold hold) =>
        !run.IsTerminal
        && (
            run.Ending is null
            || (hold.IsInherited ? run.Steps.Any(s => s.Status == StepStatus.Dispatched || s.IsCleanUpDue) : hold.GrantedAt is not null)
        );

    /// <summary>Releases what a run that no longer reacts to results still holds. A compensation in flight must not continue without its locks.</summary>
    private void ReleaseIfInactive()
    {
        if (run.IsActive || run.Locks is null)
            return;
        foreach (var step in run.Steps.Where(step => step.Locks is not null))
        {
            StopHolder(step);
            Release(step.Id);
        }
    }

    private void Release(string? stepId)
    {
        if ((stepId is null ? run.Locks?.Hold : At(stepId).Locks) is not { } hold)
            return;
        if (stepId is null)
            run = run with { Locks = run.Locks! with { Hold = null } };
        else
            Update(stepId, s => s with { Locks = null, Records = null });
        if (hold is { GrantedAt: { } since, IsInherited: false })
            Record(HistoryEvents.LockReleased, stepId, data: [("locks", Listed(hold)), ("heldMs", Since(since))]);
    }

    private static string Listed(LockHold hold) => string.Join(", ", hold.Names);

    private string Since(DateTimeOffset time) => $"{Math.Max(0, (long)(context.Now - time).TotalMilliseconds)}";

    /// <summary>The state with which a run starts.</summary>
    public static RunLocks? InitialLocks(RunPlan plan, RunContext context) =>
        context.Outer is null && !LockNames.AreUsed(plan)
            ? null
            : new RunLocks
            {
                Outer = context.Outer,
                Submitter = context.Submitter,
                Hold =
                    context.Outer is { } outer && plan.Locks is not { Count: > 0 }
                        ? new LockHold
                        {
                            Names = outer.Names,
                            Scope = outer.Path,
                            Path = outer.Path,
                            AskedAt = context.Now,
                            GrantedAt = context.Now,
                            EndsAt = outer.EndsAt,
                        }
                        : null,
            };
}
