using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Stands between a tool's call and its effect.</summary>
internal interface IApprovalGate
{
    /// <summary>Whether the tool has an approval in this build.</summary>
    bool IsDeclared { get; }

    /// <summary>Whether the approval depends on none of a call's arguments.</summary>
    bool IsUnconditional { get; }

    /// <summary>Whether a person must approve the call. A replay gets the same verdict.</summary>
    ValueTask<bool> IsNeededAsync(EffectIntent intent, AIFunctionArguments arguments);

    /// <summary>Returns whether the person has approved the call.</summary>
    Task<bool> AskAsync(AIFunctionArguments arguments);

    /// <summary>Returns whether an operator has approved a call that matches no trusted fact.</summary>
    /// <param name="arguments">The model's arguments.</param>
    /// <param name="received">The arguments that the function would receive.</param>
    /// <param name="reason">Says which of them matched nothing.</param>
    Task<bool> AskOperatorAsync(AIFunctionArguments arguments, JsonElement received, string reason);
}
