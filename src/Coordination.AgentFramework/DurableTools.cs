using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Invoker = System.Func<
    Microsoft.Extensions.AI.FunctionInvocationContext,
    System.Threading.CancellationToken,
    System.Threading.Tasks.ValueTask<object?>
>;

namespace Coordination.AgentFramework;

/// <summary>
/// Makes the tool calls of one attempt. An agent asks its model before it calls a tool, so its first request is early enough to set the invoker of its
/// loop. The application's functions are never changed.
/// </summary>
internal sealed class DurableTools(DurableDefinition definition, AgentContext context, StateObjects objects)
{
    /// <summary>What the framework tells a model.</summary>
    private const string Rejected = "Tool call invocation rejected.";

    private readonly AsyncLocal<RunningTool?> enclosing = new();
    private readonly ConcurrentDictionary<FunctionInvokingChatClient, bool> loops = [];
    private readonly ConditionalWeakTable<object, SemaphoreSlim> gates = [];

    /// <summary>The calls of recorded tools that a model has made, and that no loop has passed to this class yet.</summary>
    private readonly ConcurrentDictionary<FunctionCallContent, bool> expected = [];

    private ToolState? state;
    private Func<string?>? changeOfProviders;

    private ToolClasses Classes => definition.Classes;

    /// <param name="built">The objects that the builder has made for this attempt.</param>
    public void Begin(IReadOnlySet<object> built)
    {
        state = new ToolState(definition.Walk, definition.Shared, built, objects, context.IsInConversation);
        changeOfProviders = context.IsInConversation ? state.WatchProviders() : null;
    }

    /// <inheritdoc cref="ToolState.BeginTurn"/>
    public void BeginTurn(AgentSession session) => state!.BeginTurn(session, context.Conversation.State<JsonElement?>().Value);

    /// <exception cref="PermanentFailure">A tool has bypassed the journal, or the next turn would lack state.</exception>
    public void End()
    {
        RefuseBypassedCalls();
        if (context.IsInConversation && state!.Loss is { } loss)
        {
            throw new PermanentFailure(loss);
        }

        // It may be a cache, so the turn completes.
        if (changeOfProviders?.Invoke() is { } field)
        {
            context.Session.Warn(
                $"A provider has changed {field}, which the next turn lacks. Keep a provider's state in the agent's session."
            );
        }
    }

    /// <summary>Checks the tools of a request, and returns its options with the wrappers by which the engine judges them.</summary>
    public ChatOptions? Offer(ChatOptions? options)
    {
        if (state is null)
        {
            throw new InvalidOperationException("The builder of a durable agent cannot call a model.");
        }

        RefuseBypassedCalls();
        var run = AIAgent.CurrentRunContext;
        HandedOverCalls.Keep(run);
        var loop = run == enclosing.Value?.Run ? null : run?.Agent.GetService<FunctionInvokingChatClient>();
        if (enclosing.Value is not null && loop is not null)
        {
            AskInPlace(options);
        }

        List<AIFunction> functions = [.. ToolClasses.FunctionsOf(options, loop)];
        if (Classes.FaultsOf(functions).ToList() is [_, ..] faults)
        {
            Refuse(string.Join(' ', faults));
        }

        if (loop is null && functions.Find(function => Classes.EffectOf(function.Name) is not null) is { } stray)
        {
            Refuse(OutsideLoop(stray.Name));
        }

        lock (loops)
        {
            if (loop is not null && loops.TryAdd(loop, true))
            {
                var own = loop.FunctionInvoker ?? ((call, token) => call.Function.InvokeAsync(call.Arguments, token));
                loop.FunctionInvoker = (call, token) => InvokeAsync(call, own, token);
            }
        }

        options = options?.Clone();
        options?.Tools = options.Tools?.Select(tool => tool is AIFunction function ? Wrap(function) : tool).ToList();
        return options;
    }

    /// <summary>Notes the calls of an answer. The framework copies calls that wait for approval, so those cannot be followed.</summary>
    public void Expect(List<FunctionCallContent> calls, ChatOptions? offered)
    {
        var asking = calls.FindAll(call => offered?.Tools?.Any(tool => tool.Name == call.Name && ToolLoop.NeedsApproval(tool)) is true);
        asking.ForEach(call => enclosing.Value?.Unasked.TryAdd(call, true));
        foreach (var call in calls.Where(call => asking.Count == 0 && !call.InformationalOnly && Classes.EffectOf(call.Name) is not null))
        {
            expected[call] = offered?.Tools?.Any(tool => tool is AIFunction && tool.Name == call.Name) is true;
        }
    }

    private static string OutsideLoop(string tool) =>
        $"The tool '{Text.Bounded(tool, 100)}' is called by another loop than that of a ChatClientAgent, so its calls cannot be recorded. Give it to such an agent.";

    /// <summary>A sub-agent's requests for approval would be dropped, so its loop passes those calls on, and this class asks.</summary>
    private static void AskInPlace(ChatOptions? options) => options?.Tools = ToolLoop.Awaiting(options.Tools);

    private AIFunction Wrap(AIFunction function) =>
        ToolClasses.IsWrapped(function) ? function
        : Classes.EffectOf(function.Name) is { } tool ? context.Tool(function, tool)
        : context.UnrecordedTool(function);

    /// <summary>Function invocation marks each call that it has made.</summary>
    private void RefuseBypassedCalls()
    {
        if (expected.FirstOrDefault(call => call.Value && call.Key.InformationalOnly && expected.ContainsKey(call.Key)).Key is { } made)
        {
            Refuse(OutsideLoop(made.Name));
        }
    }

    private void Refuse(string problem) => OfferedTools.Refuse(context.Session, problem);

    private async ValueTask<object?> InvokeAsync(FunctionInvocationContext call, Invoker invoke, CancellationToken cancellationToken)
    {
        var (function, outer, run) = (call.Function, enclosing.Value, AIAgent.CurrentRunContext);
        expected.TryRemove(call.CallContent, out _);
        outer?.Unasked.TryRemove(call.CallContent, out _);
        context.Suspension.ThrowIfRaised();
        if (ToolLoop.NeedsApproval(function) && function.GetService<ApprovalRequiredAIFunction>() is null && !await IsApprovedAsync(call))
        {
            return Rejected;
        }

        var tool = Classes.EffectOf(function.Name);
        var (isSubAgent, gate) = (tool is null && ToolClasses.IsSubAgent(function), outer?.Gate ?? gates.GetValue(objects, _ => new(1)));
        // A sub-agent holds no gate, so its tools wait at that of its caller.
        var running = enclosing.Value = new RunningTool(run, isSubAgent ? gate : new(1));
        if (!isSubAgent && objects.Values.Any())
        {
            await ArriveAsync(call);
        }

        var result = isSubAgent
            ? await RunSubAgentAsync(call, invoke, cancellationToken)
            : await OneAtATimeAsync(
                objects.Values.Any() ? gate : gates.GetValue(run?.Session ?? (object)running, _ => new(1)),
                () =>
                    tool is null ? RunUnrecordedAsync(call, invoke, cancellationToken) : RecordAsync(call, tool, invoke, cancellationToken)
            );
        if (running.Unasked.Keys.FirstOrDefault() is { } dropped)
        {
            Refuse(
                $"A sub-agent's request to approve '{Text.Bounded(dropped.Name, 100)}' was dropped, because middleware above its model copies the options. "
                    + "Add that middleware to the provider's client instead."
            );
        }

        return result;
    }

    /// <summary>An approval cannot repeat a call whose scope is used, so nobody is asked about that.</summary>
    private async Task<bool> IsApprovedAsync(FunctionInvocationContext call) =>
        Wrap(call.Function).GetService<EffectFunction>()?.HasUsedScope(call.Arguments) is true
        || await context.Questions.GrantAsync(call.CallContent.CallId, call.Function.Name, call.Arguments);

    /// <summary>Concurrent agents race for the gate that they share. A replay delivers results in their recorded order, so it repeats the order of these.</summary>
    private Task<bool> ArriveAsync(FunctionInvocationContext call) =>
        context.Session.OnceAsync(
            new Request(RequestKind.Value, $"the turn of {call.Function.Name}", Digest.Of(call.CallContent.CallId)),
            _ => Task.FromResult(true),
            CancellationToken.None
        );

    /// <summary>Calls that can change the same state take turns, because one's record would otherwise have half of the other's changes.</summary>
    private static async Task<object?> OneAtATimeAsync(SemaphoreSlim gate, Func<Task<object?>> call)
    {
        await gate.WaitAsync();
        try
        {
            return await call();
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task<object?> RunSubAgentAsync(FunctionInvocationContext call, Invoker invoke, CancellationToken cancellationToken)
    {
        foreach (var part in AgentParts.BehindSubAgent(call.Function))
        {
            AskInPlace((part as AIAgent)?.GetService<ChatOptions>());
            if (part is AgentSession && context.IsInConversation)
            {
                Refuse(
                    $"The sub-agent '{Text.Bounded(call.Function.Name, 100)}' has a session, which the next turn would lack. Pass none to AsAIFunction."
                );
            }
        }

        return await invoke(call, cancellationToken);
    }

    private async Task<object?> RunUnrecordedAsync(FunctionInvocationContext call, Invoker invoke, CancellationToken cancellationToken)
    {
        var isListed = Classes.IsUnrecorded(call.Function.Name);
        if (!isListed && !ToolClasses.IsWrapped(call.Function) && !ToolClasses.IsOfFramework(call.Function))
        {
            Refuse(ToolClasses.Unlisted([call.Function.Name]));
        }

        // A replay runs it again, but the next turn does not.
        var takeChanges = isListed && context.IsInConversation ? state!.Watch(call.Function, isRecorded: false) : null;
        try
        {
            return await invoke(call, cancellationToken);
        }
        finally
        {
            state!.Apply(takeChanges?.Invoke());
        }
    }

    private async Task<object?> RecordAsync(
        FunctionInvocationContext call,
        EffectTool tool,
        Invoker invoke,
        CancellationToken cancellationToken
    )
    {
        var notes = ToolNotes.Attach(call.Arguments);
        var body = new Body(
            call.Function,
            async token =>
            {
                var takeChanges = state!.Watch(call.Function, isRecorded: true, acts: tool.Class != EffectClass.Pure);
                try
                {
                    return await invoke(call, token);
                }
                finally
                {
                    ToolNotes.Write(takeChanges());
                }
            }
        );
        var result = await context.Tool(body, tool).InvokeAsync(call.Arguments, cancellationToken);
        try
        {
            state!.Apply(notes.Delivered);
        }
        catch (PermanentFailure unfit)
        {
            throw context.Suspension.Raise(unfit);
        }

        // The framework tells the model of the function's own errors in its usual words. The engine explains its refusals itself.
        switch (result)
        {
            case ToolFailure { Cause.InnerException: { } error }:
                ExceptionDispatchInfo.Throw(error);
                break;
            case ToolFailure { Cause: null, Code: ReasonCode.ContractInvalid } unusable:
                throw new InvalidOperationException(unusable.Detail);
        }

        return result;
    }

    /// <summary>A tool whose function is running, and which may run agents of its own.</summary>
    private sealed class RunningTool(AgentRunContext? run, SemaphoreSlim gate)
    {
        public AgentRunContext? Run => run;

        /// <summary>Where the tools of those agents wait for the kept objects.</summary>
        public SemaphoreSlim Gate => gate;

        /// <summary>The calls of those agents that need approval, until they are asked.</summary>
        public ConcurrentDictionary<FunctionCallContent, bool> Unasked { get; } = [];
    }

    /// <summary>Has a function's declaration, and calls it through the application's own invoker.</summary>
    private sealed class Body(AIFunction function, Func<CancellationToken, ValueTask<object?>> invoke) : DelegatingAIFunction(function)
    {
        protected override ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken) =>
            invoke(cancellationToken);
    }
}
