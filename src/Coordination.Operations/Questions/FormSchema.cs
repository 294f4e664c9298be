using System.Text.Json;

namespace Coordination.Operations;

/// <summary>JSON Schema that the page makes a form of. An agent's schema may be anything: what is no Unicode, very long or very deep is left out.</summary>
internal static class FormSchema
{
    private const int MaxCharacters = 20_000;
    private const int Deepest = 20;

    /// <summary>Null: there is none, and the answer is written by hand.</summary>
    public static JsonElement? Of(JsonElement? schema)
    {
        try
        {
            return
                schema is { ValueKind: JsonValueKind.Object } known && known.GetRawText().Length <= MaxCharacters && IsPlain(known, Deepest)
                ? known
                : null;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    // To read a text that is no Unicode throws.
    private static bool IsPlain(JsonElement value, int depth) =>
        depth > 0
        && value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().All(member => member.Name is not null && IsPlain(member.Value, depth - 1)),
            JsonValueKind.Array => value.EnumerateArray().All(one => IsPlain(one, depth - 1)),
            JsonValueKind.String => value.GetString() is not null,
            _ => true,
        };
}
