namespace Coordination.Workers;

/// <summary>
/// Suspends the step if a stop that this process knows covers the call. The intent's commit checks the stops again, but a refusal there rolls back the other commits
/// in its group.
/// </summary>
internal sealed class StopGate(StepJournal journal) : ICallGate
{
    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken) =>
        await journal.StopOfAsync(call.Intent) is { } stop
            ? new GateVerdict.Suspend(SuspendSignal.ForStop(stop).Wait)
            : GateVerdict.Admitted;
}
