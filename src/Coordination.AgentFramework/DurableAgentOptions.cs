using Coordination.Workers;

namespace Coordination.AgentFramework;

/// <summary>Says what each tool of an agent does, by the name that the model sees. Handoffs, sub-agents and the tools that a provider runs need no entry.</summary>
public sealed class DurableAgentOptions
{
    internal DurableAgentOptions(string contract) => Agent = new() { IsTyped = true, Contract = contract };

    /// <summary>The tools without side effects. Their results are recorded.</summary>
    public IReadOnlyList<string> Reads { get; set; } = [];

    /// <summary>
    /// The tools that act, as in <c>[new("seat", EffectClass.Idempotent), new("refund") { Scope = ["order"] }]</c>. A keyed or irreversible tool needs
    /// a scope, <see cref="EffectTool.EveryCall"/> or <see cref="EffectTool.Once"/>, unless each of its calls needs approval.
    /// </summary>
    public IReadOnlyList<EffectTool> Effects { get; set; } = [];

    /// <summary>The tools that run again in every replay, because they only call the context or a model, or change memory.</summary>
    public IReadOnlyList<string> Unrecorded { get; set; } = [];

    /// <summary>Whether the agent streams its answer, and publishes the text in the run's live feed.</summary>
    public bool Stream { get; set; }

    /// <summary>The options that every agent has, such as <see cref="AgentOptions.KeepPrompts"/>.</summary>
    public AgentOptions Agent { get; }
}
