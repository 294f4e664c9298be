namespace Coordination.Workers;

/// <summary>Decides on a call before its intent is written. An attempt asks its gates in order, until one does not admit the call.</summary>
internal interface ICallGate
{
    ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken);
}

/// <summary>What a gate decides.</summary>
internal abstract record GateVerdict
{
    public static readonly GateVerdict Admitted = new Admit(null);

    private GateVerdict() { }

    /// <param name="Settle">Releases or settles what the gate holds for the call. It runs exactly once, also if the call is never made, and must not throw.</param>
    internal sealed record Admit(Action<CallEnd>? Settle) : GateVerdict;

    /// <summary>The agent gets the failure.</summary>
    internal sealed record Refuse(EffectFailure Failure) : GateVerdict;

    /// <summary>The step is suspended, whatever the agent catches, and asks for the call again when it resumes.</summary>
    internal sealed record Suspend(Wait Wait) : GateVerdict;
}

/// <summary>How an admitted call ended.</summary>
/// <param name="WasMade">False if a later gate, or the commit of the intent, prevented the call.</param>
/// <param name="Outcome">The recorded outcome with its duration and usage; null if there is none.</param>
internal readonly record struct CallEnd(bool WasMade, JournalRecord? Outcome)
{
    public bool HasSucceeded =>
        Outcome?.Status is { } status && (status == EnumNames.Of(EffectStatus.Succeeded) || status == EnumNames.Of(EffectStatus.Accepted));
}
