using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Replaces two characters that a model can write with U+FFFD: half a surrogate pair, whose escape .NET refuses to read, and U+0000, which no output,
/// record or question may contain.
/// </summary>
internal static class BadCharacters
{
    private const int EscapeLength = 6;

    public static ReadOnlySpan<byte> Escape => @"\uFFFD"u8;

    public static string Replace(string text) => text.Replace('\0', '\uFFFD');

    public static JsonElement Replace(JsonElement json, bool keepsNul = false)
    {
        var original = JsonMarshal.GetRawUtf8Value(json);
        var bytes = original.ToArray();
        ReplaceEscapes(bytes, keepsNul, isWhole: true);
        return original.SequenceEqual(bytes) ? json : JsonElement.Parse(bytes);
    }

    /// <summary>Changes a text or a call in place. Reasoning stays as it is, because it may be signed.</summary>
    public static void Replace(AIContent content)
    {
        if (content is TextContent text && text.Text.Contains('\0', StringComparison.Ordinal))
        {
            (text.Text, text.RawRepresentation) = (Replace(text.Text), null);
        }
        else if (content is FunctionCallContent { Arguments: { } arguments } call)
        {
            var replaced = new Dictionary<string, object?>(StringComparer.Ordinal);
            foreach (var (name, value) in arguments)
            {
                replaced[Replace(name)] = value switch
                {
                    string plain => Replace(plain),
                    JsonElement { ValueKind: not JsonValueKind.Undefined } json => Replace(json),
                    _ => value,
                };
            }

            if (arguments.Any(argument => !replaced.TryGetValue(argument.Key, out var value) || !Equals(value, argument.Value)))
            {
                (call.Arguments, call.RawRepresentation) = (replaced, null);
            }
        }
    }

    /// <summary>Whether the call's arguments have half a surrogate pair, or the replacement of one.</summary>
    /// <param name="call">As the SDK has returned it.</param>
    /// <param name="http">The response, in which halves were replaced before the SDK read it.</param>
    public static bool HasHalfPair(FunctionCallContent call, ResponseTail? http) =>
        call.Arguments?.Any(argument =>
            argument.Value switch
            {
                JsonElement { ValueKind: not JsonValueKind.Undefined } json => !Equals(json, Replace(json, keepsNul: true))
                    || (http is { HadHalfPair: true } && HasReplacement(json.GetRawText())),
                string text => http is { HadHalfPair: true } && HasReplacement(text),
                _ => false,
            }
        )
            is true;

    /// <summary>Changes a text that is JSON in place.</summary>
    public static void ReplaceEscapes(TextContent json)
    {
        var bytes = Encoding.UTF8.GetBytes(json.Text);
        ReplaceEscapes(bytes, keepsNul: false, isWhole: true);
        if (Encoding.UTF8.GetString(bytes) is var replaced && replaced != json.Text)
        {
            (json.Text, json.RawRepresentation) = (replaced, null);
        }
    }

    /// <summary>Changes JSON in place, and returns the number of bytes that are final. Unless it is whole, the rest may be the beginning of a pair.</summary>
    public static int ReplaceEscapes(Span<byte> json, bool keepsNul, bool isWhole)
    {
        for (var at = 0; at < json.Length && json[at..].IndexOf((byte)'\\') is >= 0 and var distance; )
        {
            at += distance;
            var rest = json[at..];
            if (!isWhole && rest.Length < 2 * EscapeLength && !rest.Contains((byte)'\n'))
            {
                return at;
            }

            if (EscapedAt(rest) is not { } unit)
            {
                at += 2;
            }
            else if (EscapedAt(rest[EscapeLength..]) is { } next && char.IsSurrogatePair(unit, next))
            {
                at += 2 * EscapeLength;
            }
            else
            {
                if (char.IsSurrogate(unit) || (unit == '\0' && !keepsNul))
                {
                    Escape.CopyTo(rest);
                }

                at += EscapeLength;
            }
        }

        return json.Length;
    }

    private static bool HasReplacement(string text) =>
        text.Contains('\uFFFD', StringComparison.Ordinal) || text.Contains(@"\uFFFD", StringComparison.OrdinalIgnoreCase);

    private static char? EscapedAt(ReadOnlySpan<byte> json) =>
        json.Length >= EscapeLength
        && json.StartsWith(@"\u"u8)
        && ushort.TryParse(json[2..EscapeLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit
            : null;
}
