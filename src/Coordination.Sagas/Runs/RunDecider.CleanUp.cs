namespace Coordination.Sagas.Runs;

// A step that ends without a result is cleaned up if its journal says so:
// 1. the step fails or is stopped as any other, its clean-up becomes due, and it keeps its locks;
// 2. the clean-up waits until the step's child runs have ended, because they may still act;
// 3. a run that goes on then starts it at once. So does an ending run if the step has locks, for which the run's other work may be waiting. Otherwise
//    an ending run starts it when its steps have stopped, before any compensation;
// 4. it is dispatched, retried and given up as a compensation is, but never changes the run's outcome or the step's reason;
// 5. when it has completed, the step is failed or cancelled again.
internal sealed partial class RunDecider
{
    private bool HasDueCleanUp => run.Steps.Any(static step => step.IsCleanUpDue);

    private StepState? NextToCleanUp() => run.Steps.FirstOrDefault(IsReadyForCleanUp);

    private bool IsReadyForCleanUp(StepState step) =>
        step.IsCleanUpDue && !(step.CleanUp!.NotBefore > context.Now) && !EffectsOf(step, compensating: false).HasRunningChild;

    /// <summary>Makes the clean-up of a step due that has just ended without a result, if it has one.</summary>
    private void NoteCleanUp(StepState step)
    {
        if (EffectsOf(step, compensating: false) is not { CleanedUpBy: { } contract } effects)
            return;
        var cleanUp = CleanUpOf(step, contract) with
        {
            // If the pivot took effect, the work that it has reserved must stay.
            Stage = plan[step.Id].Pivot is true && step.InDoubt ? CleanUpStage.Held : CleanUpStage.Due,
            IsTentative = effects.HasNotActed ? true : null,
            // Like any next holder, the clean-up must not overtake a call that is still on its way.
            NotBefore = step is { InDoubt: true, Locks.GrantedAt: not null } ? context.Now + context.Limits.LockDelay : null,
        };
        Update(step.Id, s => s with { CleanUp = cleanUp });
    }

    private static StepCleanUp CleanUpOf(StepState step, string contract) =>
        new()
        {
            Stage = CleanUpStage.Due,
            CommandContract = CleanUpContract.Of(contract),
            EndedAs = step.Status,
            Reason = step.Reason,
            Detail = step.Detail,
            IncidentId = step.IncidentId,
            InDoubt = step.InDoubt,
        };

    /// <summary>Drops the clean-ups of the steps whose child runs have ended without acting, or have passed a pivot.</summary>
    private void ConfirmCleanUps()
    {
        foreach (var step in run.Steps.Where(step => step.CleanUp?.IsTentative is true && IsReadyForCleanUp(step)))
        {
            var isNeeded = !EffectsOf(step, compensating: false).HasNotActed;
            Update(step.Id, s => s with { CleanUp = isNeeded ? s.CleanUp! with { IsTentative = null } : null });
        }

        foreach (var step in run.Steps.Where(step => IsReadyForCleanUp(step) && EffectsOf(step, compensating: false).Undoes))
            RespectPivots(step);
    }

    /// <summary>Keeps the effects of a step whose child run has passed a pivot. If that is in doubt, only an operator's request undoes them.</summary>
    private void RespectPivots(StepState step)
    {
        var pivots = Found().Where(child => child.StepId == step.Id).Select(child => child.Pivot).ToList();
        if (pivots.Contains(PivotState.Passed))
            Update(step.Id, s => s with { CleanUp = null });
        else if (pivots.Contains(PivotState.InDoubt) && step.UndoRequestedAfter is null)
            Update(step.Id, s => s with { CleanUp = s.CleanUp! with { Stage = CleanUpStage.Held, PollAt = null } });
    }

    /// <summary>Schedules the next check of each clean-up that waits. A child run that ends brings the check forward.</summary>
    private void ScheduleCleanUps()
    {
        foreach (var step in run.Steps.Where(step => step.IsCleanUpDue))
        {
            var cleanUp = step.CleanUp!;
            // Not every message advances the run, so an overdue check stays scheduled until its timer has fired.
            var pollAt =
                !run.IsActive ? null
                : IsReadyForCleanUp(step) ? (fired?.Kind == RunTimerKind.Called ? null : cleanUp.PollAt)
                : cleanUp.NotBefore > context.Now ? cleanUp.NotBefore
                : cleanUp.PollAt > context.Now ? cleanUp.PollAt
                : context.Now + context.Limits.PollInterval;
            Update(step.Id, s => s with { CleanUp = cleanUp with { PollAt = pollAt } });
        }
    }

    /// <summary>Starts the clean-up of a step that has kept its locks, and returns whether there was one.</summary>
    private bool CleanUpHolder()
    {
        if (run.Steps.FirstOrDefault(step => step.Locks is not null && IsReadyForCleanUp(step)) is not { } holder)
            return false;
        if (!run.IsTerminal && run.Steps.All(step => step.Status != StepStatus.Dispatched))
            run = run with { Status = RunStatus.Compensating };
        StartCleanUp(holder);
        // A clean-up that fails at once has advanced the run itself.
        if (At(holder.Id).Status != StepStatus.CompensationFailed)
            ContinueEnding();
        return true;
    }

    private void StartCleanUp(StepState step)
    {
        var cleanUp = step.CleanUp! with { Stage = CleanUpStage.Started, NotBefore = null, PollAt = null };
        if (run.Ending?.Called is null)
            cleanUp = cleanUp with { OwnChildren = [.. Found().Where(one => one.StepId == step.Id).Select(one => one.RunId)] };
        Update(step.Id, s => s with { CleanUp = cleanUp, Failures = 0 });
        Compensate(step.Id);
    }

    private void CleanUpCompleted(StepState step)
    {
        RestoreEnd(step, CleanUpStage.Completed);
        Record(HistoryEvents.CleanUpCompleted, step.Id, step.Attempt);
    }

    /// <summary>Makes the clean-ups due that have failed or are held, because an operator has requested it.</summary>
    private void CleanUpAgain()
    {
        foreach (var step in run.Steps.Where(s => s.LacksCleanUp && !s.AwaitsCleanUp))
        {
            RestoreEnd(step, CleanUpStage.Due);
            Update(step.Id, s => s with { UndoRequestedAfter = s.Attempt });
        }
    }

    private void RestoreEnd(StepState step, CleanUpStage stage)
    {
        var end = step.CleanUp!;
        Update(
            step.Id,
            s =>
                s with
                {
                    CleanUp = end with { Stage = stage },
                    Status = end.EndedAs,
                    Reason = end.Reason,
                    Detail = end.Detail,
                    IncidentId = end.IncidentId,
                    InDoubt = end.InDoubt,
                    WaitEndsAt = null,
                }
        );
    }

    /// <summary>Lets a run that has just ended continue its clean-ups, and nothing else.</summary>
    private void CleanUpAfterEnd()
    {
        if (!run.Steps.Any(static s => s.AwaitsCleanUp))
            return;
        var ending = run.Ending ?? new RunEnding { Outcome = run.Status, StopBy = context.Now };
        run = run with { Ending = ending with { UndoUntil = context.Now + context.Limits.UndoFor, OnlyCleansUp = true } };
        ContinueEnding();
    }

    private bool IsOfCleanUp(ChildRun child) => run.Find(child.StepId)?.CleanUp?.OwnChildren?.Contains(child.RunId) is false;
}
