using System.Globalization;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>RFC 6901: names one value inside a JSON document.</summary>
internal static class JsonPointer
{
    /// <summary>What is wrong with the pointer's form, or null.</summary>
    public static string? Fault(string pointer)
    {
        if (pointer.Length > 0 && pointer[0] != '/')
            return $"the pointer '{pointer}' must be empty or start with '/'";
        for (var i = 0; i < pointer.Length; i++)
        {
            if (pointer[i] == '~' && (i + 1 == pointer.Length || pointer[i + 1] is not ('0' or '1')))
                return $"the pointer '{pointer}' has a '~' that is not '~0' (for '~') or '~1' (for '/')";
        }
        return null;
    }

    /// <summary>The value the pointer names, or null when the document has none there.</summary>
    public static JsonElement? Find(JsonElement document, string pointer)
    {
        var current = document;
        foreach (var token in Tokens(pointer))
        {
            if (current.ValueKind == JsonValueKind.Object && current.TryGetProperty(token, out var member))
                current = member;
            else if (current.ValueKind == JsonValueKind.Array && Index(token) is { } index && index < current.GetArrayLength())
                current = current[index];
            else
                return null;
        }
        return current;
    }

    /// <summary>The member names and indexes of the pointer, unescaped.</summary>
    public static string[] Tokens(string pointer) =>
        pointer.Length == 0
            ? []
            : Array.ConvertAll(
                pointer[1..].Split('/'),
                raw => raw.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal)
            );

    /// <summary>Returns the pointer to a member or an item of the value at <paramref name="pointer"/>.</summary>
    public static string Append(string pointer, string token) =>
        pointer + "/" + token.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);

    public static int? Index(string token) =>
        token.Length is > 0 and <= 9 && token.All(char.IsAsciiDigit) && (token[0] != '0' || token.Length == 1)
            ? int.Parse(token, CultureInfo.InvariantCulture)
            : null;
}
