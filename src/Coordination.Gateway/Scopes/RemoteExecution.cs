using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>Makes some kinds of requests for a program.</summary>
internal interface IRequestHandler
{
    /// <summary>Makes the request, if it knows its kind. It runs as the agent's code, in the request's flow. An exception fails the scope.</summary>
    bool TryMake(RemoteRequest request);

    /// <summary>Whether it can make the request without its body, because the history has it. It runs in the request's flow, just before <see cref="TryMake"/>.</summary>
    bool TryRecognize(RemoteRequest request) => false;

    /// <summary>Adds members to the message that starts an execution.</summary>
    void Describe(RemoteExecution execution, JsonObject start) { }
}

/// <summary>What the scopes of one execution of a step share.</summary>
internal sealed class RemoteExecution(
    ProgramConnection program,
    AgentContext context,
    IServiceProvider services,
    IReadOnlyList<IRequestHandler> handlers,
    JsonElement agent
)
{
    private readonly ConcurrentDictionary<Type, object> states = new();
    private int journaled;

    public ProgramConnection Program => program;
    public AgentContext Context { get; } = context;
    public IServiceProvider Services => services;
    public IReadOnlyList<IRequestHandler> Handlers => handlers;
    public ProgramErrors Errors { get; } = new() { IsSealed = context.Session.IsVote };

    /// <summary>The agent's entry in the program's <c>hello</c>.</summary>
    public JsonElement Agent => agent;

    /// <summary>The effects that this execution is to undo; null if it has another purpose.</summary>
    public PerformedEffects? Effects { get; init; }

    /// <summary>How many requests the execution has made whose results are recorded.</summary>
    public int Journaled => Volatile.Read(ref journaled);

    public void NoteRequest(string op) =>
        Interlocked.Add(
            ref journaled,
            op
                is "effect"
                    or "read"
                    or "tool"
                    or "model"
                    or "child"
                    or "send"
                    or "ask"
                    or "sleep"
                    or "receive"
                    or "start"
                    or "vote"
                    or "mcp"
                ? 1
                : 0
        );

    /// <summary>Returns what a handler keeps for this execution.</summary>
    public T State<T>(Func<T> create)
        where T : class => (T)states.GetOrAdd(typeof(T), static (_, create) => create(), create);
}
