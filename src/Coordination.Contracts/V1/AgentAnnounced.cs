using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Announces that an agent type is available. A worker sends it at startup and with each heartbeat.</summary>
[Contract("agent.announced", 1, 5)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AgentAnnounced
{
    public required string AgentType { get; init; }

    /// <summary>Identifies the worker process, for example <c>host:pid:random</c>.</summary>
    public required string Instance { get; init; }
    public required string Build { get; init; }

    /// <summary>The contracts that the agent supports, for example <c>refund.v1</c>.</summary>
    public required IReadOnlyList<string> Contracts { get; init; }

    /// <summary>Whether the agent can compensate its steps.</summary>
    public required bool Compensates { get; init; }

    /// <summary>
    /// Whether the worker takes commands through claims in the shared database, as this library's workers do. An unclaimed command then
    /// waits as long as its run lasts. Absent: false. Since 1.1.
    /// </summary>
    public bool? Claims { get; init; }

    /// <summary>The team that is responsible for the agent, 1 to 200 characters. Since 1.2.</summary>
    public string? Owner { get; init; }

    /// <summary>How to contact the owner, 1 to 200 characters. Since 1.2.</summary>
    public string? Contact { get; init; }

    /// <summary>The agent's purpose, 1 to 500 characters. Since 1.2.</summary>
    public string? Purpose { get; init; }

    /// <summary>
    /// Up to 100 tools through which the agent may make external effects, by name, each with its effect class: <c>irreversible</c>,
    /// <c>pure</c>, <c>idempotent</c>, <c>keyed</c> or <c>probed</c>. Since 1.2.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Tools { get; init; }

    /// <summary>
    /// The limits on child runs of the agent's steps, which apply if the host and the root run's plan allow less. An empty object grants
    /// nothing beyond those. Absent: the previously announced limits remain. Since 1.3.
    /// </summary>
    public CallLimits? Calls { get; init; }

    /// <summary>The time between two announcements of this instance, in milliseconds, at most 1 hour. Since 1.4.</summary>
    public long? IntervalMs { get; init; }

    /// <summary>The schemas of this instance, by contract. Each key must be listed in <see cref="Contracts"/>. Since 1.4.</summary>
    public IReadOnlyDictionary<string, ContractSchemas>? Schemas { get; init; }

    /// <summary>Up to 100 deprecated contracts of the agent type. Omitting one does not withdraw its deprecation. Since 1.4.</summary>
    public IReadOnlyList<ContractDeprecation>? Deprecations { get; init; }

    /// <summary>Up to 20 MCP servers that the agent calls. Absent: the registry keeps the previous list. Since 1.4.</summary>
    public IReadOnlyList<AnnouncedMcpServer>? McpServers { get; init; }

    /// <summary>The release of the worker's .NET library, for example <c>0.5</c>. Other workers omit it. Since 1.5.</summary>
    public string? LibraryVersion { get; init; }
}

/// <summary>The JSON Schemas of one contract of an agent.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ContractSchemas
{
    /// <summary>The schema of a step's input, up to 32 KB. Absent: unknown.</summary>
    public JsonElement? Input { get; init; }

    /// <summary>The schema of a step's output, up to 32 KB. Absent: unknown.</summary>
    public JsonElement? Output { get; init; }
}

/// <summary>Declares that a contract of an agent type is deprecated.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ContractDeprecation
{
    /// <summary>The deprecated contract, for example <c>refund.v1</c>.</summary>
    public required string Contract { get; init; }

    /// <summary>
    /// The date from which hosts reject plans that need the contract, starting at midnight UTC, for example <c>2027-03-01</c>. Absent: no
    /// date is set.
    /// </summary>
    public string? RetiresOn { get; init; }

    /// <summary>The contract to use instead, for example <c>refund.v2</c>.</summary>
    public string? Successor { get; init; }
}

/// <summary>An MCP server whose tools an agent has pinned.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AnnouncedMcpServer
{
    /// <summary>The server's name: 1 to 32 characters from a-z, 0-9 and '-'.</summary>
    public required string Name { get; init; }

    /// <summary>The team that is responsible for the server, 1 to 200 characters.</summary>
    public string? Owner { get; init; }

    /// <summary>Up to 100 pinned tools by the names that the server gives them, each with its effect class.</summary>
    public required IReadOnlyDictionary<string, string> Tools { get; init; }
}
