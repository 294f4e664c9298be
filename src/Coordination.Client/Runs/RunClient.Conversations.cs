using Coordination.Contracts;

namespace Coordination.Workers;

// Conversations: series of runs that share a history.
public sealed partial class RunClient
{
    /// <summary>Returns the conversation with an agent under a key. This method reads and stores nothing: the first message starts the conversation.</summary>
    /// <param name="agent">The contract of the agent. Another version of the contract continues the same conversation.</param>
    /// <param name="key">
    /// Identifies the conversation within the tenant, the team and the agent type, for example by a customer's id: 1 to 200 characters.
    /// </param>
    /// <param name="tenant">Null means the tenant of the calling step, or <c>default</c> outside a step.</param>
    /// <param name="plan">
    /// Sets the deadline, budget or locks of each turn. The deadline counts from the end of the previous turn, if the turn had to wait for it.
    /// </param>
    /// <exception cref="ArgumentException">The key or the tenant is invalid.</exception>
    public AgentConversation<TInput, TOutput> Conversation<TInput, TOutput>(
        AgentContract<TInput, TOutput> agent,
        string key,
        string? tenant = null,
        Action<PlanBuilder>? plan = null
    )
    {
        ArgumentNullException.ThrowIfNull(agent);
        ConversationRules.CheckName(key, nameof(key));
        return new(this, units, turns, agent, new ConversationKey(CurrentStep.TenantOf(tenant), agent.AgentType, key), plan);
    }

    /// <summary>Stores a turn whose plan the caller has built, and returns its run.</summary>
    internal Task<Guid> SubmitTurnAsync(
        NewTurn turn,
        Contracts.V1.RunPlan plan,
        SubmitOptions options,
        Func<Guid, Persistence.Statement> audit,
        CancellationToken cancellationToken
    ) => turns.SubmitAsync(turn, plan, options, cancellationToken, audit: audit);
}
