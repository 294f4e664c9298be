namespace Coordination.Gateway;

/// <summary>One of the providers' HTTP APIs that the gateway forwards.</summary>
/// <param name="Provider">The name that the provider's .NET client reports, so that prices and stops apply alike.</param>
/// <param name="Path">The path below a backend's base URL.</param>
internal sealed record WireFormat(string Provider, string Path)
{
    public static readonly WireFormat Chat = new("openai", "chat/completions");
    public static readonly WireFormat Responses = new("openai", "responses");
    public static readonly WireFormat Messages = new("anthropic", "v1/messages");

    /// <exception cref="ArgumentException">The protocol has no such format.</exception>
    public static WireFormat Named(string name) =>
        name switch
        {
            "chat" => Chat,
            "responses" => Responses,
            "messages" => Messages,
            _ => throw new ArgumentException("The format of a model call must be chat, responses or messages.", nameof(name)),
        };
}
