using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

// The step's input as the agent's type has converted it.
public abstract partial class AgentContext
{
    /// <summary>The command whose input the agent executes; null for a compensation, a clean-up and a vote.</summary>
    internal ExecuteCommand? Executed { get; set; }

    /// <summary>Whether the adapter must call <see cref="TakeConvertedInput"/> before the agent's code runs.</summary>
    internal bool NeedsConvertedInput => Executed?.Decision is not null || CheckedLocks.Count > 0;

    private IReadOnlyList<string> CheckedLocks => DefaultsOfStep.RefusesRespelledLocks ? Executed?.LockTemplates ?? [] : [];

    /// <param name="converted">The input as it would be recorded among an effect's arguments.</param>
    /// <param name="normalized">The same with one spelling for equal values, if the agent's types keep several.</param>
    /// <exception cref="PermanentFailure">The conversion changes the name of a lock.</exception>
    internal void TakeConvertedInput(JsonElement converted, JsonElement? normalized = null)
    {
        if (Executed is not { } command)
        {
            return;
        }

        if (InputConversion.LockFault(CheckedLocks, command.Input, normalized ?? converted) is { } fault)
        {
            throw new PermanentFailure(fault, ReasonCode.ContractInvalid) { IsUnread = true };
        }

        SessionIfAny?.Decisions.TakeConvertedInput(converted);
    }
}
