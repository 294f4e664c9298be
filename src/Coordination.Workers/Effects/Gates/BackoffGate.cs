namespace Coordination.Workers;

/// <summary>Waits in the slot for the rest of a short backoff.</summary>
internal sealed class BackoffGate(SessionSettings settings, StepJournal journal) : ICallGate
{
    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        if (call.PauseFrom(journal.Now) is { Ticks: > 0 } pause)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, call.Intent.Cancellation);
            await Task.Delay(pause, settings.Time, either.Token);
        }

        return GateVerdict.Admitted;
    }
}
