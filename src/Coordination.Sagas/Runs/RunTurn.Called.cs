using System.Collections.Immutable;
using Coordination.Contracts;

namespace Coordination.Sagas.Runs;

// Child runs are compensated with their parent. If a child has passed its pivot, the parent counts as past its pivot too.
internal sealed partial class RunTurn
{
    private bool asksForCalled;

    /// <summary>Whether a pivot has been passed. Child runs are checked only when a step fails permanently, so successful runs need no query.</summary>
    private bool IsPivotPassed()
    {
        if (run.Ending is null && !run.PivotPassed)
            LearnOfPivots(Found());
        return run.PivotPassed;
    }

    private IReadOnlyList<CalledRun> Found()
    {
        asksForCalled |= context.Called is null;
        return context.Called ?? [];
    }

    private void LearnOfPivots(IEnumerable<CalledRun> called)
    {
        foreach (var one in called)
        {
            if (one.Pivot != PivotStanding.Passed || At(one.StepId).CalledPastPivot is true)
                continue;
            Update(one.StepId, s => s with { CalledPastPivot = true });
            Record(HistoryEvents.CalledPastPivot, one.StepId, data: [("run", $"{one.RunId}")]);
        }
    }

    /// <summary>
    /// Refreshes the states of the child runs. Their set is fixed before the first compensation, so a run that a compensation starts is not compensated.
    /// </summary>
    private void LookAtCalled()
    {
        if (run.Ending!.Called is { IsEmpty: true })
            return;
        if (run.Ending.Called is null && run.Steps.Any(HasBegunToBeUndone))
        {
            // An earlier release began this compensation, and it did not compensate child runs.
            KeepCalled([]);
            return;
        }
        var found = Found().ToDictionary(one => one.RunId);
        var known = run.Ending.Called ?? [.. found.Values.Select(CalledState.Of)];
        LearnOfPivots(known.Select(one => found.GetValueOrDefault(one.RunId)).OfType<CalledRun>());
        var seen = known.Select(one => found.TryGetValue(one.RunId, out var now) ? one.After(now) : one).ToImmutableArray();
        KeepCalled(seen);
        foreach (var (before, after) in known.Zip(seen))
        {
            if (after.Standing != before.Standing && !after.HoldsOthers() && after.Standing != UndoStanding.Done)
                RecordCalled(after.Standing == UndoStanding.Undone ? HistoryEvents.CalledUndone : HistoryEvents.CalledNotUndone, after);
        }
    }

    private static bool HasBegunToBeUndone(StepState step) =>
        step.Status is StepStatus.Compensating or StepStatus.CompensationWait or StepStatus.Compensated or StepStatus.CompensationFailed;

    private void UndoCalled(CalledState called)
    {
        KeepCalled(run.Called.Replace(called, called with { Standing = UndoStanding.Undoing, IsAsked = true }));
        actions.Add(new RunAction.UndoCalled(called.RunId, called.StepId));
        RecordCalled(HistoryEvents.CalledUndoing, called);
    }

    /// <summary>Resets children whose compensation failed, because an operator requested a retry.</summary>
    private void UndoCalledAgain() =>
        KeepCalled([.. run.Called.Select(one => one.Standing == UndoStanding.Left ? one with { Standing = UndoStanding.Done } : one)]);

    private void GiveUpCalled()
    {
        foreach (var one in run.Called.Where(one => one.HoldsOthers() || one.Standing == UndoStanding.TriedOn))
        {
            KeepCalled(run.Called.Replace(one, one with { Standing = UndoStanding.Left }));
            RecordCalled(HistoryEvents.CalledNotUndone, one, ReasonCode.DeadlineExceeded);
        }
    }

    private void KeepCalled(ImmutableArray<CalledState> called) => run = run with { Ending = run.Ending! with { Called = called } };

    private void RecordCalled(string happened, CalledState called, string? reason = null) =>
        Record(happened, called.StepId, data: [("run", $"{called.RunId}"), ("reason", reason)]);

    /// <summary>Records the compensation and pivot state that the parent reads, and schedules the next poll of this run's children.</summary>
    private void TellCaller()
    {
        if (run.Ending is not { } ending)
            return;
        var waits = run.IsActive && !run.PivotPassed && run.Called.Any(one => one.HoldsOthers());
        run = run with
        {
            Ending = ending with
            {
                Standing = Standing(),
                Pivot =
                    run.PivotPassed ? PivotStanding.Passed
                    : run.IsPivotInDoubt ? PivotStanding.InDoubt
                    : null,
                LookAt =
                    !waits ? null
                    : ending.LookAt > context.Now ? ending.LookAt
                    : context.Now + context.Limits.LookAgain,
            },
        };
    }

    private UndoStanding Standing() =>
        !run.IsTerminal ? UndoStanding.Unfinished
        : run.PivotPassed ? UndoStanding.Done
        : run.IsActive
            ? run.Steps.Any(IsBeingUndone) || run.Called.Any(one => one.HoldsOthers()) || NextToUndo() is not null ? UndoStanding.Undoing
                : UndoStanding.TriedOn
        : HasFailedToUndo || NextToUndo() is not null ? UndoStanding.Left
        : UndoneWork.Of(run).Left.Count > 0 ? UndoStanding.InDoubt
        : UndoStanding.Undone;
}
