namespace Coordination.Workers;

/// <summary>What a stop covers.</summary>
public sealed class StopTarget
{
    private const int MaxName = 200;

    private StopTarget(string scope) => Scope = scope;

    private StopTarget(Guid runId, bool withTree) => (RunId, WithTree) = (runId, withTree);

    /// <summary>All work.</summary>
    public static StopTarget Everything { get; } = new(StopScopes.Everything);

    /// <summary>All work of a tenant.</summary>
    public static StopTarget Tenant(string tenant) => new(StopScopes.Tenant(Name(tenant, nameof(tenant))));

    /// <summary>The work of an agent type, and the runs that need it.</summary>
    public static StopTarget Agent(string agentType) => new(StopScopes.Agent(Name(agentType, nameof(agentType))));

    /// <summary>The work of all agent types that belong to this owner, and the runs that need them: <c>AgentOptions.Owner</c>.</summary>
    public static StopTarget Owner(string owner) => new(StopScopes.Owner(Name(owner, nameof(owner))));

    /// <summary>All calls of a tool, in any version. A step continues until it makes such a call.</summary>
    /// <param name="tool">The tool's name, for example <c>refund</c>. This is the only kind of stop that also pauses reads.</param>
    public static StopTarget Tool(string tool) => new(StopScopes.Tool(Name(tool, nameof(tool))));

    /// <summary>All calls of a model, or of all models of a provider. A step continues until it makes such a call.</summary>
    /// <param name="model">
    /// The model as the agent requests it or as it answers (<c>gpt-5</c>, <c>gpt-5-2025-08-07</c>), its endpoint (<c>api.openai.com</c>), or the name that
    /// the SDK gives to all its providers (<c>openai</c>).
    /// </param>
    public static StopTarget Model(string model) => new(StopScopes.Model(Name(model, nameof(model))));

    /// <summary>One run, without its child runs.</summary>
    public static StopTarget Run(Guid runId) => new(runId, withTree: false);

    /// <summary>The whole tree of runs that this run belongs to.</summary>
    public static StopTarget Tree(Guid runId) => new(runId, withTree: true);

    /// <summary>The stop scope. Null if the target is a run, whose scope must be looked up.</summary>
    internal string? Scope { get; }

    internal Guid RunId { get; }

    /// <summary>Whether the target is the run's whole tree.</summary>
    internal bool WithTree { get; }

    private static string Name(string name, string parameter) =>
        string.IsNullOrWhiteSpace(name) || name.Length > MaxName || name.Any(char.IsControl)
            ? throw new ArgumentException($"A name must be 1 to {MaxName} characters.", parameter)
            : name;
}
