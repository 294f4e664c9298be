using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Api;

/// <summary>A file of a user's message. Its URL has the content, so that no agent fetches an address that a user has chosen.</summary>
internal sealed record ChatFile(string? MediaType, string? Url, string? Filename)
{
    public static ChatFile Of(JsonElement json) =>
        new(json.At("mediaType").AsString(), json.At("url").AsString(), json.At("filename").AsString());
}

/// <summary>Converts between a chat's messages and an agent's input and output, by the pointers of its entry. Pure.</summary>
internal static class ChatText
{
    /// <summary>The AI SDK sends the whole chat unless it is told otherwise, so the cause is either a file or the earlier messages.</summary>
    public const string SendLess = $"{SendSmallerFiles} In a long chat, send only the last message, with prepareSendMessagesRequest.";

    private const string SendSmallerFiles =
        "Scale a picture down, or upload it to your own storage and send its id, which the agent can fetch in a read.";
    private const int MaxFiles = 10;

    /// <summary>As Base64, this leaves room for the rest of a request.</summary>
    private const int MaxFileBytes = 700 * 1024;

    /// <exception cref="ToolRefusal">The entry does not take these files.</exception>
    public static JsonElement InputOf(ServedTool tool, string text, IReadOnlyList<ChatFile> files)
    {
        var (chat, input) = (tool.Chat!, new JsonObject());
        Set(input, chat.Text, text);
        if (files.Count > 0)
        {
            Check(chat, files);
            Set(input, chat.Files!, JsonSerializer.SerializeToNode(files, ApiJson.Options));
        }
        return ToolJson.Of(input);
    }

    public static string MessageOf(ServedTool tool, JsonElement input) => TextAt(input, tool.Chat!.Text);

    public static IEnumerable<ChatFile> FilesOf(ServedTool tool, JsonElement input) =>
        (tool.Chat!.Files is { } pointer ? JsonPointer.Find(input, pointer)?.AsItems() ?? [] : [])
            .Select(ChatFile.Of)
            .Where(file => file is { MediaType: not null, Url: not null });

    public static string ReplyOf(ServedTool tool, JsonElement output) => TextAt(output, tool.Chat!.Reply);

    private static void Check(ChatEntry chat, IReadOnlyList<ChatFile> files)
    {
        if (chat.Files is null)
            throw new ToolRefusal(RefusalCode.InvalidInput, "This agent takes no files.");
        if (files.Any(file => !chat.FileTypes.Contains(file.MediaType, StringComparer.Ordinal)))
            throw new ToolRefusal(RefusalCode.InvalidInput, $"A file must have one of the types {string.Join(", ", chat.FileTypes)}.");
        if (
            (
                files.Count > MaxFiles ? "Send them in several messages."
                : files.Sum(SizeOf) > MaxFileBytes ? SendSmallerFiles
                : null
            ) is
            { } remedy
        )
            throw new ToolRefusal(
                RefusalCode.TooLarge,
                $"A message can have {MaxFiles} files with {MaxFileBytes / 1024} KB in all. {remedy}"
            );
    }

    private static int SizeOf(ChatFile file)
    {
        var start = $"data:{file.MediaType};base64,";
        return file.Url?.StartsWith(start, StringComparison.Ordinal) is true && Base64.IsValid(file.Url.AsSpan(start.Length), out var bytes)
            ? bytes
            : throw new ToolRefusal(RefusalCode.InvalidInput, "A file's url must be a data URL of its media type, in Base64.");
    }

    private static void Set(JsonNode document, string pointer, JsonNode? value)
    {
        var names = JsonPointer.Tokens(pointer);
        names.SkipLast(1).Aggregate(document, (parent, name) => parent[name] ??= new JsonObject())[names[^1]] = value;
    }

    /// <summary>Any other value becomes its JSON. A missing value and null are empty.</summary>
    private static string TextAt(JsonElement document, string pointer) =>
        JsonPointer.Find(document, pointer) is { ValueKind: not JsonValueKind.Null } value ? value.AsString() ?? value.GetRawText() : "";
}
