using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Stands between a tool's call and its effect.</summary>
internal interface IApprovalGate
{
    /// <summary>Whether a person must approve the call. A replay gets the same verdict.</summary>
    ValueTask<bool> IsNeededAsync(EffectIntent intent, AIFunctionArguments arguments);

    /// <summary>Returns whether the person has approved the call.</summary>
    Task<bool> AskAsync(AIFunctionArguments arguments);
}
