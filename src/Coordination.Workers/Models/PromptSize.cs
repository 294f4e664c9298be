using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Measures a prompt in bytes, for a budget's estimate.</summary>
internal static class PromptSize
{
    /// <summary>The role and the delimiters that a provider adds to each message and tool.</summary>
    private const int Framing = 16;

    public static long Of(ChatMessage message) => Framing + message.Contents.Sum(Of);

    public static long Of(ChatOptions? options) =>
        Bytes(options?.Instructions)
        + Bytes((options?.ResponseFormat as ChatResponseFormatJson)?.Schema?.GetRawText())
        + (options?.Tools ?? []).Sum(tool =>
            Framing
            + Bytes(tool.Name)
            + Bytes(tool.Description)
            + Bytes((tool as AIFunctionDeclaration)?.JsonSchema.ToString())
            + Raw(SdkObjects.At(tool, "Tool"))
        );

    /// <summary>Measures what only this client's adapter sends: the SDK's own options, and for Chat Completions the media in tool results, as text.</summary>
    public static long OfAdapter(IChatClient client, ModelRoute route, IList<ChatMessage> prompt, ChatOptions? options)
    {
        var results = route.IsChatCompletions ? prompt.SelectMany(message => message.Contents).OfType<FunctionResultContent>() : [];
        return Raw(options?.RawRepresentationFactory?.Invoke(client))
            + results.Where(result => result.Result is AIContent or IEnumerable<AIContent>).Sum(result => Json(result.Result));
    }

    private static long Of(AIContent content) =>
        content switch
        {
            TextContent text => Bytes(text.Text),
            TextReasoningContent thought => Bytes(thought.Text) + Bytes(thought.ProtectedData),
            FunctionCallContent call => Framing + Bytes(call.Name) + Json(call.Arguments),
            FunctionResultContent { Result: AIContent part } => Framing + Of(part),
            FunctionResultContent { Result: IEnumerable<AIContent> parts } => Framing + parts.Sum(Of),
            FunctionResultContent result => Framing + Json(result.Result),
            DataContent data when BodySize.IsText(data.MediaType) => data.Data.Length,
            DataContent or UriContent or HostedFileContent => BodySize.Attachment,
            _ => Framing
                + Math.Max(
                    Raw(content.RawRepresentation),
                    BodySize.Of(JsonSerializer.SerializeToElement(content, content.GetType(), ChatJson.Options))
                ),
        };

    /// <summary>Measures an SDK's own object. Anthropic's parameters keep their members in a dictionary.</summary>
    private static long Raw(object? native) =>
        (SdkObjects.At(native, "RawBodyData") ?? ProviderItems.Write(native)?["json"]) is { } json
            ? BodySize.Of(JsonSerializer.SerializeToElement(json))
            : 0;

    private static long Bytes(string? text) => text is null ? 0 : Encoding.UTF8.GetByteCount(text);

    private static long Json(object? value) =>
        value is string text ? Bytes(text) : JsonSerializer.SerializeToUtf8Bytes(value, ChatJson.Sent).Length;
}
