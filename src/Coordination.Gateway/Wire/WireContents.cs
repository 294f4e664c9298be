using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>
/// Reads the messages of all three wire formats, whose type names do not collide. The result serves the transcript and the budget's estimate, and is never
/// sent. It is part of journal keys: a change makes resumed steps ask their models again. Pure.
/// </summary>
internal static class WireContents
{
    public static List<ChatMessage> MessagesOf(IEnumerable<WireMessage> items)
    {
        List<ChatMessage> messages = [];
        foreach (var item in items)
        {
            List<AIContent> contents = [.. item.Contents];
            var role = contents is [FunctionResultContent, ..] ? ChatRole.Tool : RoleOf(item.Json.At("role").AsString());
            // The Responses format splits one answer into several items.
            if (role == ChatRole.Assistant && messages is [.., var last] && last.Role == role)
            {
                contents.ForEach(last.Contents.Add);
            }
            else
            {
                messages.Add(new(role, contents));
            }
        }

        return messages;
    }

    public static string TextOf(JsonElement content) => string.Concat(Of(content).OfType<TextContent>().Select(part => part.Text));

    /// <summary>Reads a message, or an item of the Responses format.</summary>
    public static IEnumerable<AIContent> OfItem(JsonElement item) =>
        item.At("role").AsString() switch
        {
            null => OfPart(item),
            "tool" => ResultOf(item.At("tool_call_id"), item.At("content")),
            _ =>
            [
                .. Of(item.At("content")),
                .. Of(item.At("refusal")),
                .. from call in item.At("tool_calls").AsItems()
                let function = call.At("function")
                select Call(call.At("id").AsString(), function.At("name").AsString(), function.At("arguments").AsString()),
            ],
        };

    /// <summary>Reads a string, or a list of parts.</summary>
    public static IEnumerable<AIContent> Of(JsonElement content) =>
        content.AsString() is { Length: > 0 } text ? [new TextContent(text)] : content.AsItems().SelectMany(OfPart);

    /// <summary>The program gets the provider's own text of a call, so the engine must neither repair nor rename it.</summary>
    public static FunctionCallContent Call(string? id, string? name, string? arguments) =>
        new(id ?? "", name ?? "", ArgumentsIn(arguments)) { InformationalOnly = true };

    private static IEnumerable<AIContent> OfPart(JsonElement part) =>
        part.At("type").AsString() switch
        {
            "text" or "input_text" or "output_text" or "summary_text" => Of(part.At("text")),
            "refusal" => Of(part.At("refusal")),
            "thinking" or "redacted_thinking" => [new TextReasoningContent(part.At("thinking").AsString())],
            "reasoning" => [new TextReasoningContent(TextOf(part.At("summary")))],
            "tool_use" => [Call(part.At("id").AsString(), part.At("name").AsString(), RawOf(part.At("input")))],
            "function_call" => [Call(part.At("call_id").AsString(), part.At("name").AsString(), part.At("arguments").AsString())],
            "tool_result" => ResultOf(part.At("tool_use_id"), part.At("content")),
            "function_call_output" => ResultOf(part.At("call_id"), part.At("output")),
            "document" when part.At("source").At("type").AsString() == "text" => Of(part.At("source").At("data")),
            // An attachment is billed by its content, not by the length of its Base64 text.
            ("image" or "image_url" or "input_image" or "input_audio" or "file" or "input_file" or "document") and var kind =>
            [
                new HostedFileContent(kind),
            ],
            _ => [new TextContent(RawOf(part))],
        };

    private static IEnumerable<AIContent> ResultOf(JsonElement callId, JsonElement content) =>
        [new FunctionResultContent(callId.AsString() ?? "", TextOf(content)), .. Of(content).OfType<HostedFileContent>()];

    private static Dictionary<string, object?>? ArgumentsIn(string? text)
    {
        if (UntrustedJson.Parse(Encoding.UTF8.GetBytes(text ?? "")) is not { ValueKind: JsonValueKind.Object } json)
        {
            return null;
        }

        Dictionary<string, object?> arguments = new(StringComparer.Ordinal);
        foreach (var member in json.EnumerateObject())
        {
            arguments[member.Name] = member.Value;
        }

        return arguments;
    }

    /// <summary>The order of members must not change a journal key.</summary>
    private static string? RawOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Undefined ? null : Encoding.UTF8.GetString(CanonicalForms.Verbatim(json));

    private static ChatRole RoleOf(string? role) =>
        role switch
        {
            "user" => ChatRole.User,
            "system" or "developer" => ChatRole.System,
            _ => ChatRole.Assistant,
        };
}
