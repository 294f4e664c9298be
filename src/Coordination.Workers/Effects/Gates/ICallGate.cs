namespace Coordination.Workers;

/// <summary>May refuse a call before its intent is written. An attempt checks its gates in order, and the first refusal wins.</summary>
internal interface ICallGate
{
    /// <summary>Returns the failure for the agent; null if the call may be made.</summary>
    ValueTask<EffectFailure?> RefusalAsync(PlannedCall call, CancellationToken cancellationToken);
}
