using static Coordination.Sagas.Runs.StepStatus;

namespace Coordination.Sagas.Runs;

/// <summary>Declares the life cycle of a step. One decision can make several of these transitions in a row.</summary>
internal static class StepLifeCycle
{
    /// <summary>Returns the statuses that can follow <paramref name="status"/>.</summary>
    public static IReadOnlyList<StepStatus> After(StepStatus status) =>
        status switch
        {
            // A step is done without a worker if its agents agree, or if a rerun reuses its output.
            Pending => [Dispatched, BallotWait, Done, Failed, Skipped],
            Dispatched => [Done, RetryWait, InputWait, Failed, Cancelled],
            // A step is pending again while it waits for its locks. It fails if they are refused or revoked.
            RetryWait => [Dispatched, Pending, Failed, Cancelled],
            InputWait => [Dispatched, Failed, Cancelled],
            BallotWait => [Dispatched, Pending, Done, Failed, Cancelled],
            // An operator can record a reversal in place of a compensation or a clean-up, at any stage.
            Done => [Compensating, CompensationWait, CompensationFailed, Compensated],
            // A clean-up has the statuses of a compensation, and then returns the step to the status with which it had ended.
            Failed or Cancelled => [Compensating, CompensationWait, CompensationFailed],
            Compensating => [Compensated, CompensationWait, CompensationFailed, Failed, Cancelled],
            CompensationWait => [Compensating, CompensationFailed, Compensated, Failed, Cancelled],
            // An operator can request a failed compensation or clean-up again.
            CompensationFailed => [Done, Failed, Cancelled, Compensated],
            // An operator can request the undos that a later build has added.
            Compensated => [Done],
            _ => [],
        };
}

/// <summary>A change of a step's status within one decision.</summary>
internal readonly record struct StepTransition(string StepId, StepStatus From, StepStatus To)
{
    public bool IsDeclared => StepLifeCycle.After(From).Contains(To);
}
