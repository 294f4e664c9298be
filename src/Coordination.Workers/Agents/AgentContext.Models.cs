using Microsoft.Extensions.AI;

namespace Coordination.Workers;

// Models and their tools.
public abstract partial class AgentContext
{
    private readonly RepeatedReads reads = new();

    /// <summary>
    /// A model whose answers are journaled: every later attempt of the step reads them instead of asking again. Tokens and cost are counted into the run. For
    /// tool calls use <see cref="ToolLoop"/>, or put this client below your own function invocation, so that every turn is recorded by itself.
    /// </summary>
    /// <param name="client">The provider's client. Retries belong to the effect: put <see cref="EffectHttpHandler"/> into its HTTP pipeline, and the SDK's own do not reach the provider.</param>
    /// <param name="price">To count money; null: tokens only.</param>
    public IChatClient Model(IChatClient client, ModelPrice? price = null) =>
        client?.GetService<ToolLoop>() is null ? new JournaledChatClient(client!, Session, price) : client;

    /// <summary>
    /// A journaled model that carries out the tool calls of <see cref="ChatOptions.Tools"/> until it has an answer. Every turn and every call is recorded. A
    /// function that did not come from <see cref="Tool"/> or <see cref="ReadTool(AIFunction)"/> counts as irreversible, and an
    /// <see cref="ApprovalRequiredAIFunction"/> asks a person first. A failure that the model cannot remedy ends the conversation.
    /// </summary>
    /// <param name="client">The provider's client, which the loop does not dispose; or a pipeline over <see cref="Model"/>, which keeps its own price.</param>
    /// <param name="price">To count money; null: tokens only.</param>
    public FunctionInvokingChatClient ToolLoop(IChatClient client, ModelPrice? price = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        if (client.GetService<FunctionInvokingChatClient>() is not null)
        {
            throw new ArgumentException(
                "The client already invokes functions, which would bypass the journal. Pass the provider's client without UseFunctionInvocation.",
                nameof(client)
            );
        }

        return new ToolLoop(
            client.GetService<JournaledChatClient>() is null
                ? new JournaledChatClient(client, Session, price) { OwnsInner = false }
                : client,
            Session,
            reads,
            Questions.Approve
        );
    }

    /// <summary>
    /// A function for a model that changes nothing outside, such as a search. It is tried three times without a long backoff, and its last failure goes to
    /// the model as the call's result.
    /// </summary>
    public AIFunction ReadTool(AIFunction function)
    {
        ArgumentNullException.ThrowIfNull(function);
        return Tool(function, new EffectTool(function.Name, EffectClass.Pure) { FailsFast = true });
    }

    /// <inheritdoc cref="ReadTool(AIFunction)"/>
    /// <param name="method">What is called.</param>
    /// <param name="name">The name that the model sees; null: the method's name without <c>Async</c>.</param>
    /// <param name="description">The description that the model sees; null: the method's <c>Description</c> attribute.</param>
    public AIFunction ReadTool(Delegate method, string? name = null, string? description = null) =>
        ReadTool(AIFunctionFactory.Create(method, name, description));

    /// <summary>
    /// A function for a model to call, as an effect of this step. The model is told of failures that it can do something about. The others are thrown, and
    /// end the conversation of a <see cref="ToolLoop"/>.
    /// </summary>
    /// <exception cref="ArgumentException">The tool is to be asked whether it happened, which a function cannot be.</exception>
    /// <param name="function">What is called.</param>
    /// <param name="tool">What it does outside.</param>
    /// <param name="decision">For a tool with a <see cref="EffectTool.Tier"/>: allows one call, with the arguments that were decided.</param>
    public AIFunction Tool(AIFunction function, EffectTool tool, DecisionToken? decision = null)
    {
        ArgumentNullException.ThrowIfNull(tool);
        return tool.Class == EffectClass.Probed || tool.VerifiedWithin is not null
            ? throw new ArgumentException(
                $"Effect tool '{tool.Name}' needs a probe: wrap the call in context.Effect inside the function.",
                nameof(tool)
            )
            : new EffectFunction(function, tool, decision, Session, reads);
    }

    /// <summary>Asks a model once; later attempts read the answer.</summary>
    /// <exception cref="EffectFailure">It did not answer, after everything that may be tried.</exception>
    public Task<ChatResponse> Ask(IChatClient client, IList<ChatMessage> messages, ChatOptions? options = null, ModelPrice? price = null) =>
        Model(client, price).GetResponseAsync(messages, options);

    /// <summary>
    /// Asks a model for a value. The answer is judged by the type's JSON schema, the data annotations of every object in it and <paramref name="check"/>;
    /// a rejected one is asked for once more with the reason.
    /// </summary>
    /// <param name="client">The provider's client; or a <see cref="ToolLoop"/>, which keeps its own price.</param>
    /// <param name="messages">The prompt.</param>
    /// <param name="check">What is wrong with the value, for the model to read; null: nothing.</param>
    /// <param name="options">The model's options; the response format is set here.</param>
    /// <param name="price">To count money; null: tokens only.</param>
    /// <exception cref="EffectFailure">No answer, or (QUALITY_REJECTED) none that was accepted.</exception>
    public Task<T> Ask<T>(
        IChatClient client,
        IList<ChatMessage> messages,
        Func<T, string?>? check = null,
        ChatOptions? options = null,
        ModelPrice? price = null
    )
    {
        Session.Values.Calling(PromptHash.OfLastText(messages));
        return ModelQuestion.AskAsync(Session, Model(client, price), messages, options, check, CancellationToken.None);
    }
}
