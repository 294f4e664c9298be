using Microsoft.Extensions.AI;

namespace Coordination.Workers;

// Models and their tools.
public abstract partial class AgentContext
{
    /// <summary>
    /// Wraps a model so that its responses are journaled: later attempts of the step replay them instead of calling it again. Tokens and cost count toward the
    /// run. For tool calls use <see cref="ToolLoop(IChatClient, ModelPrice)"/>, or put this client below your own function invocation, so that every iteration is recorded separately.
    /// </summary>
    /// <remarks>Under the defaults 0.7, a call with tools fails the step if a function is not wrapped, or if the provider's client invokes functions itself.</remarks>
    /// <param name="client">The provider's client. The effect controls retries: add <see cref="EffectHttpHandler"/> to its HTTP pipeline to block the SDK's own.</param>
    /// <param name="price">The price by which cost is recorded; null records only tokens.</param>
    public IChatClient Model(IChatClient client, ModelPrice? price = null) =>
        client?.GetService<ToolLoop>() is null ? new JournaledChatClient(client!, Session, price) : client;

    /// <summary>
    /// Wraps an embedding model so that its calls are journaled, retried, limited and charged like those of <see cref="Model"/>. It sends at most 100 texts in
    /// one request.
    /// </summary>
    /// <param name="generator">The provider's generator, which the wrapper does not dispose.</param>
    /// <param name="price">This model's price; null takes it from the price list.</param>
    /// <param name="backend">The declared backend whose limits and circuit breaker apply, if any.</param>
    /// <exception cref="ArgumentException">The backend's name is invalid.</exception>
    public IEmbeddingGenerator<string, Embedding<float>> EmbeddingModel(
        IEmbeddingGenerator<string, Embedding<float>> generator,
        ModelPrice? price = null,
        string? backend = null
    )
    {
        ArgumentNullException.ThrowIfNull(generator);
        return backend is not null && new BackendSettings().Problem(backend) is { } problem
                ? throw new ArgumentException(problem, nameof(backend))
            : generator.GetService<JournaledEmbeddingGenerator>() is null
                ? new JournaledEmbeddingGenerator(generator, Session, price, backend)
            : generator;
    }

#pragma warning disable RS0027 // The other overload needs three arguments, so no call is ambiguous.
    /// <summary>
    /// Returns a journaled model that executes the tool calls of <see cref="ChatOptions.Tools"/> until it has a final response. Every iteration and every
    /// call is recorded. A function that did not come from <c>Tool</c> or <see cref="ReadTool(AIFunction)"/> counts as irreversible, and an
    /// <see cref="ApprovalRequiredAIFunction"/> asks a person first. A failure that the model cannot remedy ends the conversation. A function's
    /// <see cref="IServiceProvider"/> has the step's services.
    /// </summary>
    /// <param name="client">The provider's client, which the loop does not dispose; or a pipeline over <see cref="Model"/>, which keeps its own price.</param>
    /// <param name="price">The price by which cost is recorded; null records only tokens.</param>
    public FunctionInvokingChatClient ToolLoop(IChatClient client, ModelPrice? price = null) => ToolLoop(client, price, services: null);
#pragma warning restore RS0027

    /// <summary>Like <see cref="ToolLoop(IChatClient, ModelPrice)"/>, for functions that need other services than the step's.</summary>
    /// <param name="client">The provider's client, or a pipeline over <see cref="Model"/>.</param>
    /// <param name="price">The price by which cost is recorded; null records only tokens.</param>
    /// <param name="services">What a function gets as its <see cref="IServiceProvider"/>; null: the step's services.</param>
    public FunctionInvokingChatClient ToolLoop(IChatClient client, ModelPrice? price, IServiceProvider? services)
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
            Questions.ApproveAsync,
            services ?? ServicesIfAny
        );
    }

    /// <summary>
    /// Wraps a function without side effects, such as a search, as a tool for a model. It is tried three times without a long backoff, and the model
    /// gets the last failure as the call's result.
    /// </summary>
    public AIFunction ReadTool(AIFunction function)
    {
        ArgumentNullException.ThrowIfNull(function);
        return Tool(function, new EffectTool(function.Name, EffectClass.Pure) { FailsFast = true });
    }

    /// <inheritdoc cref="ReadTool(AIFunction)"/>
    /// <param name="method">The method that the tool calls.</param>
    /// <param name="name">The name that the model sees; null: the method's name without <c>Async</c>.</param>
    /// <param name="description">The description that the model sees; null: the method's <c>Description</c> attribute.</param>
    public AIFunction ReadTool(Delegate method, string? name = null, string? description = null) =>
        ReadTool(AIFunctionFactory.Create(method, name, description));

#pragma warning disable CA1822 // It belongs beside the other wrappers.
    /// <summary>
    /// Marks a model's function as a part of the agent's own code: the journal does not record it, and every replay runs it again. Use it for a function that
    /// only calls this context, or changes the step's memory, such as a cart, an agent's session or the tools of its loop.
    /// </summary>
    public AIFunction UnrecordedTool(AIFunction function) => new UnrecordedFunction(function);
#pragma warning restore CA1822

    /// <inheritdoc cref="UnrecordedTool(AIFunction)"/>
    /// <param name="method">The method that the tool calls.</param>
    /// <param name="name">The name that the model sees; null: the method's name without <c>Async</c>.</param>
    /// <param name="description">The description that the model sees; null: the method's <c>Description</c> attribute.</param>
    public AIFunction UnrecordedTool(Delegate method, string? name = null, string? description = null) =>
        UnrecordedTool(AIFunctionFactory.Create(method, name, description));

    /// <summary>
    /// Wraps a function as a tool whose calls are effects of this step. The model is told of failures that it can remedy. Other failures are thrown
    /// and end the conversation of a <see cref="ToolLoop(IChatClient, ModelPrice)"/>.
    /// </summary>
    /// <remarks>
    /// Under the defaults 0.7, a keyed or irreversible tool with parameters needs a <see cref="EffectTool.Scope"/>, a <see cref="EffectTool.Key"/>,
    /// <see cref="EffectTool.Once"/> or <see cref="EffectTool.EveryCall"/>, unless a person approves every call. Otherwise the step fails before a model is
    /// offered it.
    /// </remarks>
    /// <exception cref="ArgumentException">The tool needs a probe, which a function cannot supply.</exception>
    /// <param name="function">The function that the tool calls.</param>
    /// <param name="tool">The declaration of the function's side effect.</param>
    /// <param name="decision">For a tool with a <see cref="EffectTool.Tier"/>: allows one call, with the arguments that were decided.</param>
    public AIFunction Tool(AIFunction function, EffectTool tool, DecisionToken? decision = null) =>
        Tool(function, tool, approval: null, decision);

#pragma warning disable RS0026 // The third parameter is required, and decides between the overloads.
    /// <summary>
    /// Wraps a function as a tool whose calls are effects of this step, and some of whose calls a person must approve. The question precedes the effect, and
    /// the model is told of a rejection.
    /// </summary>
    /// <exception cref="ArgumentException">The tool needs a probe, or the approval is invalid or does not fit the function.</exception>
    /// <param name="function">The function that the tool calls.</param>
    /// <param name="tool">The declaration of the function's side effect.</param>
    /// <param name="approval">Which calls need approval, and whose; null for none.</param>
    /// <param name="decision">For a tool with a <see cref="EffectTool.Tier"/>: allows one call, with the arguments that were decided.</param>
    public AIFunction Tool(AIFunction function, EffectTool tool, ToolApproval? approval, DecisionToken? decision = null)
    {
        ArgumentNullException.ThrowIfNull(tool);
        if (ToolArguments.GuardFault(function, tool) is { } fault)
        {
            throw new ArgumentException($"Effect tool '{tool.Name}': {fault}.", nameof(tool));
        }

        return tool.Class == EffectClass.Probed || tool.VerifiedWithin is not null
            ? throw new ArgumentException(
                $"Effect tool '{tool.Name}' needs a probe: wrap the call in context.Effect inside the function.",
                nameof(tool)
            )
            : new EffectFunction(function, tool.EveryCall ? tool.CheckedAsTool() with { EveryCall = false } : tool, decision, Session)
            {
                Approval = new ApprovalGate(function, approval, Session, Questions),
                UndeclaredRepetition = tool.EveryCall || ToolScopes.IsKeyedByArguments(Session, tool) ? 0 : null,
                MakesEveryCall = tool.EveryCall,
            };
    }
#pragma warning restore RS0026

    /// <summary>Calls a model once; later attempts replay the recorded response.</summary>
    /// <exception cref="EffectFailure">The call failed, and no further retry is allowed.</exception>
    public Task<ChatResponse> Ask(IChatClient client, IList<ChatMessage> messages, ChatOptions? options = null, ModelPrice? price = null) =>
        Model(client, price).GetResponseAsync(messages, options);

    /// <summary>
    /// Asks a model for a typed value. The response is validated against the type's JSON schema, the data annotations of every object in it and
    /// <paramref name="check"/>. If it is rejected, the model is told why and asked once more. An iteration that offers tools has the schema in its prompt
    /// instead of a response format.
    /// </summary>
    /// <param name="client">The provider's client; or a <see cref="ToolLoop(IChatClient, ModelPrice)"/>, which keeps its own price.</param>
    /// <param name="messages">The prompt.</param>
    /// <param name="check">
    /// Returns what is wrong with the value, for the model to read, or null if the value is valid. Under the defaults 0.7 its verdict is recorded, and it
    /// must not call the context.
    /// </param>
    /// <param name="options">The model's options; the response format is set here.</param>
    /// <param name="price">The price by which cost is recorded; null records only tokens.</param>
    /// <exception cref="EffectFailure">The call failed, or no response was accepted (QUALITY_REJECTED).</exception>
    public Task<T> Ask<T>(
        IChatClient client,
        IList<ChatMessage> messages,
        Func<T, string?>? check = null,
        ChatOptions? options = null,
        ModelPrice? price = null
    )
    {
        Session.Policy.Prompting(messages);
        return new ModelQuestion<T>(Session, Model(client, price), options, check).AskAsync(messages);
    }
}
