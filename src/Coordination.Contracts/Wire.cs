using System.ComponentModel;
using System.Net.Mime;

namespace Coordination.Persistence;

/// <summary>The names of headers, queues and exchanges. They are part of the public contract.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Wire
{
    /// <summary>The content type of all bodies, which are plain JSON. The headers identify their contract.</summary>
    public static readonly ContentType ContentType = new("application/json");

    /// <summary>The header with the contract id, for example <c>step.execute.v1</c>.</summary>
    public const string ContractHeader = "coord-contract";

    /// <summary>The header that marks a message that the outbox may have sent before. Its receiver checks the inbox first.</summary>
    public const string SentAgainHeader = "coord-sent-again";

    /// <summary>The queue of the run saga.</summary>
    public const string RunsEndpoint = "coordination-runs";

    /// <summary>The queue of the registry of agent types.</summary>
    public const string RegistryEndpoint = "coordination-registry";

    /// <summary>The queue of the ballot saga.</summary>
    public const string BallotsEndpoint = "coordination-ballots";

    /// <summary>Returns the queue name of an agent type.</summary>
    public static string AgentEndpoint(string agentType) => AgentPrefix + agentType;

    /// <summary>Returns the agent type of a queue, or null if the endpoint is not an agent's queue.</summary>
    public static string? AgentTypeOf(string endpoint) =>
        endpoint.StartsWith(AgentPrefix, StringComparison.Ordinal) ? endpoint.Substring(AgentPrefix.Length) : null;

    private const string AgentPrefix = "agent-";

    /// <summary>Returns the exchange to which an event is published, for example <c>coordination.run-completed.v1</c>.</summary>
    public static string EventExchange(string contractName, int major) => $"coordination.{contractName.Replace('.', '-')}.v{major}";

    /// <summary>Returns the address of an exchange. A queue of the same name is bound to the exchange.</summary>
    public static string Address(string exchange) => "exchange:" + exchange;

    /// <summary>Returns the endpoint name of an address: the part after the last <c>:</c> or <c>/</c>, without options.</summary>
    public static string EndpointOf(string address)
    {
        var name = address.AsSpan(0, address.IndexOf('?') is >= 0 and var end ? end : address.Length);
        return name.Slice(name.LastIndexOfAny(':', '/') + 1).ToString();
    }
}
