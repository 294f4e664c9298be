using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Allows a backoff of seconds in the slot. A longer one is thrown to the agent, and suspends the step unless the agent has a fallback.</summary>
internal sealed class SlotGate(SessionSettings settings, StepJournal journal, StepFailures failures) : ICallGate
{
    private static readonly TimeSpan WithSlot = TimeSpan.FromSeconds(5);

    /// <summary>The limit in tests of agents, where there is no slot.</summary>
    private static readonly TimeSpan InTests = TimeSpan.FromSeconds(30);

    public ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        var pause = call.PauseFrom(journal.Now);
        return ValueTask.FromResult(
            pause > (settings.HasSlot ? WithSlot : InTests)
                ? new GateVerdict.Refuse(
                    failures.Of(call.Intent, call.Known?.Code ?? ReasonCode.RateLimited, retryable: true, pause, call.Known?.Detail)
                )
                : GateVerdict.Admitted
        );
    }
}
