namespace Coordination.Gateway;

/// <summary>One of the providers' HTTP APIs that the gateway forwards.</summary>
/// <param name="Provider">The name that the provider's .NET client reports, so that prices and stops apply alike.</param>
/// <param name="Path">The path below a backend's base URL.</param>
internal sealed record WireFormat(string Provider, string Path)
{
    public static readonly WireFormat Chat = new("openai", "chat/completions");
    public static readonly WireFormat Responses = new("openai", "responses");
    public static readonly WireFormat Messages = new("anthropic", "v1/messages");
    public static readonly WireFormat Embeddings = new("openai", "embeddings") { Operation = EmbeddingCall.Operation };
    public static readonly WireFormat ResponsesTokens = new("openai", "responses/input_tokens") { Operation = Counting };
    public static readonly WireFormat MessagesTokens = new("anthropic", "v1/messages/count_tokens") { Operation = Counting };

    private const string Counting = "count_tokens";

    /// <inheritdoc cref="ForwardedCall.Operation"/>
    public string Operation { get; private init; } = "chat";

    /// <summary>Whether a model writes the answer. No fallback can replace a vector or a count, which fits only its own model.</summary>
    public bool Generates => Operation == "chat";

    public bool CountsTokens => Operation == Counting;

    public bool IsAnthropic => Provider == Messages.Provider;

    /// <summary>The request's member with the prompt.</summary>
    public string PromptMember => this == Chat || IsAnthropic ? "messages" : "input";

    /// <exception cref="ArgumentException">The protocol has no such format.</exception>
    public static WireFormat Named(string name) =>
        name switch
        {
            "chat" => Chat,
            "responses" => Responses,
            "messages" => Messages,
            "embeddings" => Embeddings,
            "responsesTokens" => ResponsesTokens,
            "messagesTokens" => MessagesTokens,
            _ => throw new ArgumentException(
                "The gateway does not know the format of this model call. Upgrade the coordination command.",
                nameof(name)
            ),
        };
}
