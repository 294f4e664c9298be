using System.Collections.Immutable;
using Coordination.Contracts;

namespace Coordination.Sagas.Runs;

// Child runs are compensated with their parent. If a child has passed its pivot, the parent counts as past its pivot too.
internal sealed partial class RunDecider
{
    private bool needsChildren;

    /// <summary>Whether a pivot has been passed. Child runs are checked only when a step fails permanently, so successful runs need no query.</summary>
    private bool IsPivotPassed()
    {
        if (run.Ending is null && !run.PivotPassed)
            LearnOfPivots(Found());
        return run.PivotPassed;
    }

    private IReadOnlyList<ChildRun> Found()
    {
        needsChildren |= context.Called is null;
        return [.. (context.Called ?? []).Where(one => !IsOfCleanUp(one))];
    }

    private void LearnOfPivots(IEnumerable<ChildRun> called)
    {
        foreach (var one in called)
        {
            if (one.Pivot != PivotState.Passed || At(one.StepId).CalledPastPivot is true)
                continue;
            Update(one.StepId, s => s with { CalledPastPivot = true });
            Record(HistoryEvents.CalledPastPivot, one.StepId, data: [("run", $"{one.RunId}")]);
        }
    }

    /// <summary>
    /// Refreshes the states of the child runs. Their set is fixed before the first compensation, so a run that a compensation starts is not compensated.
    /// </summary>
    private void PollChildren()
    {
        if (run.Ending!.Called is { IsEmpty: true })
            return;
        if (run.Ending.Called is null && run.Steps.Any(step => step.CleanUp is null && HasStartedCompensation(step)))
        {
            // An earlier release began this compensation, and it did not compensate child runs.
            KeepChildren([]);
            return;
        }
        var found = Found().ToDictionary(one => one.RunId);
        var known = run.Ending.Called ?? [.. found.Values.Select(ChildState.Of)];
        LearnOfPivots(known.Select(one => found.GetValueOrDefault(one.RunId)).OfType<ChildRun>());
        var seen = known.Select(one => found.TryGetValue(one.RunId, out var now) ? one.After(now) : one).ToImmutableArray();
        KeepChildren(seen);
        foreach (var (before, after) in known.Zip(seen))
        {
            if (after.Standing != before.Standing && !after.HoldsOthers() && after.Standing != CompensationState.Done)
                RecordChild(EventOf(after), after);
        }
    }

    private void ChildChanged()
    {
        if (run.IsActive && (run.Ending is not null || HasDueCleanUp))
            Advance();
        // An operator has compensated a child run by itself, or has resolved its effect in doubt.
        else if (!run.IsActive && !run.Called.IsEmpty)
            PollChildren();
    }

    private static string EventOf(ChildState ended) =>
        ended.Standing != CompensationState.Undone ? HistoryEvents.CalledNotUndone
        : ended.HadNothingToUndo is true ? HistoryEvents.CalledNothingToUndo
        : HistoryEvents.CalledUndone;

    private static bool HasStartedCompensation(StepState step) =>
        step.Status is StepStatus.Compensating or StepStatus.CompensationWait or StepStatus.Compensated or StepStatus.CompensationFailed;

    private void CompensateChild(ChildState called)
    {
        KeepChildren(run.Called.Replace(called, called with { Standing = CompensationState.Undoing, IsAsked = true }));
        actions.Add(new RunAction.CompensateChild(called.RunId, called.StepId));
        RecordChild(HistoryEvents.CalledUndoing, called);
    }

    /// <summary>Resets children whose compensation failed, because an operator requested a retry.</summary>
    private void CompensateChildrenAgain() =>
        KeepChildren([
            .. run.Called.Select(one => one.Standing == CompensationState.Left ? one with { Standing = CompensationState.Done } : one),
        ]);

    private void GiveUpChildren()
    {
        foreach (var one in run.Called.Where(one => one.HoldsOthers() || one.Standing == CompensationState.TriedOn))
        {
            KeepChildren(run.Called.Replace(one, one with { Standing = CompensationState.Left }));
            RecordChild(HistoryEvents.CalledNotUndone, one, ReasonCode.DeadlineExceeded);
        }
    }

    private void KeepChildren(ImmutableArray<ChildState> called) => run = run with { Ending = run.Ending! with { Called = called } };

    private void RecordChild(string happened, ChildState called, string? reason = null) =>
        Record(happened, called.StepId, data: [("run", $"{called.RunId}"), ("reason", reason)]);

    /// <summary>Records the compensation and pivot state that the parent reads, and schedules the next poll of this run's children.</summary>
    private void NotifyParent()
    {
        if (run.Ending is not { } ending)
            return;
        var waits = run.IsActive && !run.KeepsResults && run.Called.Any(one => one.HoldsOthers());
        run = run with
        {
            Ending = ending with
            {
                Standing = Standing(),
                Pivot =
                    run.PivotPassed ? PivotState.Passed
                    : run.IsPivotInDoubt ? PivotState.InDoubt
                    : null,
                LookAt =
                    !waits ? null
                    : ending.LookAt > context.Now ? ending.LookAt
                    : context.Now + context.Limits.PollInterval,
            },
        };
    }

    private CompensationState Standing() =>
        !run.IsTerminal ? CompensationState.Unfinished
        : run.KeepsResults ? CompensationState.Done
        : run.IsActive
            ? run.Steps.Any(step => IsBeingCompensated(step) || step.IsCleanUpDue)
                || run.Called.Any(one => one.HoldsOthers())
                || (run.Ending!.OnlyCleansUp is not true && NextToCompensate() is not null)
                    ? CompensationState.Undoing
                : CompensationState.TriedOn
        : HasFailedToCompensate || NextToCompensate() is not null || run.Steps.Any(s => s.LacksCleanUp) ? CompensationState.Left
        : CompensatedWork.Of(run).Left.Count > 0 ? CompensationState.InDoubt
        : CompensationState.Undone;
}
