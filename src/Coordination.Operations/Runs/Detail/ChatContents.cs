using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Coordination.Operations;

/// <summary>Reads messages in the JSON of Microsoft.Extensions.AI, of any shape, for display. Pure.</summary>
internal static class ChatContents
{
    public const string Undisclosed = "(The provider did not disclose it.)";
    public const string ToolCall = "functionCall";
    public const string ToolResult = "functionResult";

    private const int MaxText = 200_000;

    /// <summary>Leaves room for the levels of the transcript itself, within a serializer's limit of 64.</summary>
    private const int MaxDepth = 40;

    /// <summary>Identifies a message by what a reader sees. An answer has other metadata when it returns in the next prompt.</summary>
    public static string Fingerprint(JsonElement message)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.UTF8.GetBytes(message.At("role").AsString() ?? ""));
        foreach (var content in message.At("contents").AsItems())
        {
            foreach (var member in (string[])["$type", "text", "uri", "callId", "name", "arguments", "result"])
                hash.AppendData(Encoding.UTF8.GetBytes($"\0{Compact(content.At(member))}"));
        }
        return Convert.ToHexString(hash.GetHashAndReset());
    }

    /// <summary>Describes content that is not a tool call or its result; null if there is nothing to read.</summary>
    public static TranscriptPart? PartOf(JsonElement content) =>
        (content.At("$type").AsString(), content.At("text").AsString()) switch
        {
            ("usage", _) or ("text", null or "") => null,
            ("reasoning", null or "") => new("reasoning", Undisclosed),
            ("reasoning", var text) => new("reasoning", Cut(text)),
            (_, { } text) => new("text", Cut(text)),
            ("data", _) when content.At("uri").AsString() is { } uri => new(
                "other",
                $"{Text.Bounded(uri[..Math.Max(0, uri.IndexOfAny([';', ',']))], 100)}, about {uri.Length * 3L / 4:N0} bytes"
            ),
            _ => new("other", Cut(Compact(content))),
        };

    /// <summary>Summarizes a prompt's options, without the instructions.</summary>
    public static string OptionsOf(JournaledPrompt prompt)
    {
        var (main, further) = (prompt.Options, prompt.FurtherOptions.At("further"));
        var format = main.At("format");
        (string Name, string? Value)[] options =
        [
            ("tools", string.Join(", ", main.At("tools").AsItems().Select(tool => tool.AsString()))),
            ("temperature", Compact(main.At("temperature"))),
            ("seed", Compact(main.At("seed"))),
            ("max output tokens", Compact(further.At("maxOutputTokens"))),
            ("format", format.At("schemaName").AsString() ?? format.At("$type").AsString()),
            ("history", prompt.FurtherOptions.At("conversation").AsString() is null ? null : "stored by the provider"),
        ];
        return Cut(string.Join("; ", options.Where(one => one.Value is { Length: > 0 }).Select(one => $"{one.Name}: {one.Value}")));
    }

    /// <summary>Returns a value that can be sent: as a shortened string if it is too long or too deep.</summary>
    public static JsonElement? ValueOf(JsonElement? value) =>
        value is not { ValueKind: not JsonValueKind.Undefined } json ? null
        : SizeOf(json) <= MaxText && IsShallow(json, MaxDepth) ? json
        : JsonSerializer.SerializeToElement(Cut(json.AsString() ?? json.GetRawText()));

    public static int SizeOf(JsonElement? value) =>
        value is { ValueKind: not JsonValueKind.Undefined } json ? JsonMarshal.GetRawUtf8Value(json).Length : 0;

    public static string Cut(string text)
    {
        if (text.Length <= MaxText)
            return text;
        var length = char.IsLowSurrogate(text[MaxText]) ? MaxText - 1 : MaxText;
        return $"{text.AsSpan(0, length)}… ({text.Length - length:N0} more characters)";
    }

    /// <summary>Returns JSON without white space and needless escapes; empty for null.</summary>
    public static string Compact(JsonElement value) =>
        value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null ? ""
        : IsShallow(value, MaxDepth) ? JsonSerializer.Serialize(value, MonitorJson.Options)
        : value.GetRawText();

    private static bool IsShallow(JsonElement value, int levels) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => levels > 0 && value.EnumerateObject().All(member => IsShallow(member.Value, levels - 1)),
            JsonValueKind.Array => levels > 0 && value.EnumerateArray().All(item => IsShallow(item, levels - 1)),
            _ => true,
        };
}
