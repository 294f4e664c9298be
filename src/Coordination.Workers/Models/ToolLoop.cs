using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Function invocation over a journaled model, with the defaults that a durable step needs. An exception that a tool lets pass ends the conversation. A
/// function without a declared class is journaled as irreversible. A function that requires approval asks a person.
/// </summary>
internal sealed class ToolLoop : FunctionInvokingChatClient
{
    private const string Rejected = "A person rejected this call. It was not made.";

    private readonly Func<AIFunction, AIFunction> journal;
    private readonly Func<string, IDictionary<string, object?>, bool> approve;

    /// <param name="model">The journaled model.</param>
    /// <param name="journal">Makes an effect of a function that is none yet.</param>
    /// <param name="approve">Asks a person about a call, given its name and arguments.</param>
    public ToolLoop(IChatClient model, Func<AIFunction, AIFunction> journal, Func<string, IDictionary<string, object?>, bool> approve)
        : base(model)
    {
        (this.journal, this.approve) = (journal, approve);
        MaximumConsecutiveErrorsPerRequest = 0;
    }

    public override Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => base.GetResponseAsync(messages, WithApprovals(options), cancellationToken);

    public override IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => base.GetStreamingResponseAsync(messages, WithApprovals(options), cancellationToken);

    protected override ValueTask<object?> InvokeFunctionAsync(FunctionInvocationContext context, CancellationToken cancellationToken)
    {
        if (context.Function is AwaitsApproval awaiting)
        {
            if (!approve(context.Function.Name, context.Arguments))
            {
                return ValueTask.FromResult<object?>(Rejected);
            }

            context.Function = awaiting.Function;
        }

        if (context.Function.GetService<EffectFunction>() is null)
        {
            context.Function = journal(context.Function);
        }

        return base.InvokeFunctionAsync(context, cancellationToken);
    }

    private ChatOptions? WithApprovals(ChatOptions? options)
    {
        // Agent Framework registers its agent's tools here as well. The requests for approval then reach the hosted agent's step, which asks.
        if (options?.Tools?.Any(RequiresApproval) != true || AdditionalTools?.Any(RequiresApproval) == true)
        {
            return options;
        }

        options = options.Clone();
        options.Tools =
        [
            .. options.Tools!.Select(tool => tool is AIFunction function && RequiresApproval(tool) ? new AwaitsApproval(function) : tool),
        ];
        return options;
    }

    private static bool RequiresApproval(AITool tool) => tool.GetService<ApprovalRequiredAIFunction>() is not null;

    /// <summary>Hides the marker from the base class, which would end the conversation with a request for approval.</summary>
    private sealed class AwaitsApproval(AIFunction function) : DelegatingAIFunction(function)
    {
        public AIFunction Function => InnerFunction;

        public override object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ApprovalRequiredAIFunction) ? null : base.GetService(serviceType, serviceKey);
    }
}
