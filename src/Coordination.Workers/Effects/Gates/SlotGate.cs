using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Allows a backoff of seconds in the slot. A longer one refuses the call with a retryable failure, which suspends the step.</summary>
internal sealed class SlotGate(SessionSettings settings, StepJournal journal, StepFailures failures) : ICallGate
{
    private static readonly TimeSpan WithSlot = TimeSpan.FromSeconds(5);

    /// <summary>The limit in tests of agents, where there is no slot.</summary>
    private static readonly TimeSpan InTests = TimeSpan.FromSeconds(30);

    public ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        var pause = call.PauseFrom(journal.Now);
        if (pause <= (settings.HasSlot ? WithSlot : InTests))
        {
            return ValueTask.FromResult(GateVerdict.Admitted);
        }

        var failure = failures.Of(call.Intent, call.Known?.Code ?? ReasonCode.RateLimited, retryable: true, pause, call.Known?.Detail);
        if (call.Guard is { IsDeclared: true } backend)
        {
            failure.Obstacle = new BackendObstacle(
                backend.Name,
                backend.IsPaused ? BackendObstacle.Pause : $"has failed its last call: {failure.Detail}"
            );
            backend.Suspended(settings.Backends!.Step, pause);
        }

        return ValueTask.FromResult<GateVerdict>(new GateVerdict.Refuse(failure));
    }
}
