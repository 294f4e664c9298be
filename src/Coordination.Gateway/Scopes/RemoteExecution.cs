using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>Makes some kinds of requests for a program.</summary>
internal interface IRequestHandler
{
    /// <summary>Makes the request, if it knows its kind. It runs as the agent's code, in the request's flow. An exception fails the scope.</summary>
    bool TryMake(RemoteRequest request);

    /// <summary>Adds members to the message that starts an execution.</summary>
    void Describe(RemoteExecution execution, JsonObject start) { }
}

/// <summary>What the scopes of one execution of a step share.</summary>
internal sealed class RemoteExecution(
    ProgramConnection program,
    AgentContext context,
    IServiceProvider services,
    IReadOnlyList<IRequestHandler> handlers
)
{
    private readonly ConcurrentDictionary<Type, object> states = new();

    public ProgramConnection Program => program;
    public AgentContext Context => context;
    public IServiceProvider Services => services;
    public IReadOnlyList<IRequestHandler> Handlers => handlers;
    public ProgramErrors Errors { get; } = new();

    /// <summary>Returns what a handler keeps for this execution.</summary>
    public T State<T>(Func<T> create)
        where T : class => (T)states.GetOrAdd(typeof(T), static (_, create) => create(), create);
}
