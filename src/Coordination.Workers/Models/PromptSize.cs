using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Measures a prompt in bytes, for a budget's estimate.</summary>
internal static class PromptSize
{
    /// <summary>The role and the delimiters that a provider adds to each message and tool.</summary>
    private const int Framing = 16;

    /// <summary>An image or a document is billed by its content, not by its size. This stands for about 2,000 tokens.</summary>
    private const int Attachment = 6_000;

    public static long Of(ChatMessage message) => Framing + message.Contents.Sum(Of);

    public static long Of(ChatOptions? options) =>
        Bytes(options?.Instructions)
        + Bytes((options?.ResponseFormat as ChatResponseFormatJson)?.Schema?.GetRawText())
        + (options?.Tools ?? []).Sum(tool =>
            Framing + Bytes(tool.Name) + Bytes(tool.Description) + Bytes((tool as AIFunctionDeclaration)?.JsonSchema.ToString())
        );

    private static long Of(AIContent content) =>
        content switch
        {
            TextContent text => Bytes(text.Text),
            TextReasoningContent thought => Bytes(thought.Text) + Bytes(thought.ProtectedData),
            FunctionCallContent call => Framing + Bytes(call.Name) + Json(call.Arguments),
            FunctionResultContent result => Framing + Json(result.Result),
            DataContent data when data.HasTopLevelMediaType("text") => data.Data.Length,
            DataContent or UriContent or HostedFileContent => Attachment,
            _ => Framing,
        };

    private static long Bytes(string? text) => text is null ? 0 : Encoding.UTF8.GetByteCount(text);

    private static long Json(object? value) =>
        value is string text ? Bytes(text) : JsonSerializer.SerializeToUtf8Bytes(value, AIJsonUtilities.DefaultOptions).Length;
}
