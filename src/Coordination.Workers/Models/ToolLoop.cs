using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Function invocation over a journaled model, with the defaults that a durable step needs. An exception that escapes a tool ends the conversation. A
/// function without a declared class is journaled as irreversible. A function that requires approval asks a person.
/// </summary>
internal sealed class ToolLoop : FunctionInvokingChatClient
{
    private readonly EffectSession session;
    private readonly Func<string, IDictionary<string, object?>, Task<int?>> approve;

    /// <param name="model">The journaled model.</param>
    /// <param name="session">The attempt's effects.</param>
    /// <param name="approve">Asks a person about a call. Returns its number among equal calls, or null if the person has rejected it.</param>
    /// <param name="services">What a function gets as its <see cref="IServiceProvider"/>.</param>
    public ToolLoop(
        IChatClient model,
        EffectSession session,
        Func<string, IDictionary<string, object?>, Task<int?>> approve,
        IServiceProvider? services
    )
        : base(new LoopedModel(model), functionInvocationServices: services)
    {
        (this.session, this.approve) = (session, approve);
        MaximumConsecutiveErrorsPerRequest = 0;
    }

    /// <summary>Whether a person approves each call of the tool, in this loop or in any other function invocation.</summary>
    public static bool NeedsApproval(AITool tool) => tool.GetService<AwaitsApproval>() is not null || RequiresApproval(tool);

    public override Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        List<ChatMessage> prompt = [.. Answerable(messages)];
        session.Policy.Prompting(prompt);
        return base.GetResponseAsync(prompt, Prepared(options), cancellationToken);
    }

    public override IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => base.GetStreamingResponseAsync(Answerable(messages), Prepared(options), cancellationToken);

    protected override async ValueTask<object?> InvokeFunctionAsync(FunctionInvocationContext context, CancellationToken cancellationToken)
    {
        session.CutOffLoops.NoteCall(context);
        var repetition = 0;
        if (context.Function is AwaitsApproval awaiting)
        {
            context.Function = awaiting.Function;
            // An approval cannot repeat a call whose scope is used, so nobody is asked.
            if (KernelFunctions.Find<EffectFunction>(context.Function)?.HasUsedScope(context.Arguments) is not true)
            {
                if (await approve(context.Function.Name, context.Arguments) is not { } number)
                {
                    return EffectFunction.Rejected;
                }

                // A person who approves an equal call a second time wants it made a second time.
                (EffectFunction.ApprovedCall.Value, repetition) = (context, number - 1);
            }
        }

        if (KernelFunctions.KernelOf(context.Function) is not null)
        {
            // The function would prefer a kernel among these services to its own.
            context.Arguments.Services = null;
        }

        if (KernelFunctions.Find<EffectFunction>(context.Function) is null)
        {
            if (IsUnrecorded(context.Function))
            {
                // A function among the additional tools has not been offered.
                ToolContainment.RequireExempt(session, NeedsApproval(context.Function) ? [] : [context.Function.Name]);
            }
            else
            {
                var tool = new EffectTool(context.Function.Name, EffectClass.Irreversible);
                context.Function = new EffectFunction(context.Function, tool, decision: null, session)
                {
                    UndeclaredRepetition = repetition,
                    MakesEveryCall = session.Defaults.RepeatsToolCalls,
                };
            }
        }

        var result = await base.InvokeFunctionAsync(context, cancellationToken);
        // The function may have added tools.
        context.Options?.Tools = Awaiting(context.Options.Tools);
        return result;
    }

    private bool IsUnrecorded(AIFunction function) =>
        KernelFunctions.Find<UnrecordedFunction>(function) is not null
        || (session.Defaults.RepeatsToolCalls && AgentFrameworkParts.OnlyUsesSession(function));

    private IEnumerable<ChatMessage> Answerable(IEnumerable<ChatMessage> messages) =>
        session.Scheduler.IsTurn ? HistoryRepair.WithoutOpenApprovals(messages) : messages;

    private ChatOptions? Prepared(ChatOptions? options)
    {
        if (KernelFunctions.NeedsOwnLoop(options))
        {
            OfferedTools.Refuse(
                session,
                "A ToolLoop would call the kernel's functions without its filters, or although automatic invocation is off. Give the kernel the client "
                    + "context.Model(model).AsBuilder().UseKernelFunctionInvocation().Build(), and wrap its functions with context.Tool or context.ReadTool."
            );
        }

        // Agent Framework registers its agent's tools here, too.
        AdditionalTools = Awaiting(AdditionalTools);
        options = options?.Clone();
        options?.Tools = Awaiting(options.Tools);
        return options;
    }

    /// <summary>Returns the tools with their need for approval hidden from function invocation, for an invoker that asks.</summary>
    public static IList<AITool>? Awaiting(IList<AITool>? tools) =>
        tools?.Any(RequiresApproval) != true
            ? tools
            : [.. tools.Select(tool => tool is AIFunction function && RequiresApproval(tool) ? new AwaitsApproval(function) : tool)];

    private static bool RequiresApproval(AITool tool) => KernelFunctions.Find<ApprovalRequiredAIFunction>(tool) is not null;

    /// <summary>Hides the marker from the base class, which would end the conversation with a request for approval.</summary>
    private sealed class AwaitsApproval(AIFunction function) : DelegatingAIFunction(function)
    {
        public AIFunction Function => InnerFunction;

        public override object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ApprovalRequiredAIFunction) ? null : base.GetService(serviceType, serviceKey);
    }
}
