using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// Replaces a large JSON value of the same run in a message: <c>{"coordination:body":{"hash":"...","bytes":123}}</c>. With <c>at</c>, a JSON pointer, it refers to a part
/// of the value. If the object has further members, the value is an object and includes those members.
/// </summary>
/// <param name="Hash">SHA-256 of the value's text, in hexadecimal digits.</param>
/// <param name="Bytes">Length of the text.</param>
/// <param name="At">A JSON pointer to a part of the value; empty for the whole value.</param>
internal sealed record BodyReference(string Hash, int Bytes, string At = "")
{
    /// <summary>The reserved member name. A user's object with this member is stored externally, so it is never mistaken for a reference.</summary>
    public const string Member = "coordination:body";

    /// <summary>Creates the reference to a JSON text.</summary>
    public static BodyReference To(byte[] text) => new(Convert.ToHexStringLower(SHA256.HashData(text)), text.Length);

    /// <summary>Whether the value contains a reference.</summary>
    public static bool IsIn(JsonElement value)
    {
        if (value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            return false;
        }

        // Most values contain no reference, so search the text before walking the tree. An escape sequence could hide the name.
        var text = JsonMarshal.GetRawUtf8Value(value);
        return (text.IndexOf("coordination:body"u8) >= 0 || text.IndexOf("\\u"u8) >= 0) && Has(value);
    }

    /// <inheritdoc cref="IsIn(JsonElement)"/>
    public static bool IsIn(JsonElement? value) => value is { } known && IsIn(known);

    private static bool Has(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().Any(member => member.NameEquals(Member) || Has(member.Value)),
            JsonValueKind.Array => value.EnumerateArray().Any(Has),
            _ => false,
        };

    /// <summary>Parses an object as a reference; returns null if it is not one.</summary>
    public static BodyReference? Of(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object
        && value.TryGetProperty(Member, out var named)
        && named.ValueKind == JsonValueKind.Object
        && named.TryGetProperty("hash", out var hash)
        && hash.ValueKind == JsonValueKind.String
        && named.TryGetProperty("bytes", out var bytes)
        && bytes.ValueKind == JsonValueKind.Number
        && bytes.TryGetInt32(out var length)
            ? new BodyReference(
                hash.GetString()!,
                length,
                named.TryGetProperty("at", out var at) && at.ValueKind == JsonValueKind.String ? at.GetString()! : ""
            )
            : null;

    /// <summary>Whether JSON text starts like a reference.</summary>
    public static bool HasPrefix(ReadOnlySpan<byte> json) => json.StartsWith("{\"coordination:body\":"u8);

    /// <summary>Returns the reference that a journal record has instead of a large result; null if it has the result itself.</summary>
    public static BodyReference? InResult(byte[]? result) => HasPrefix(result) && UntrustedJson.Parse(result) is { } json ? Of(json) : null;

    /// <summary>Evaluates a JSON pointer. If it leads into a stored value, returns a reference to that part without checking that the part exists.</summary>
    public static JsonElement? Find(JsonElement value, string pointer)
    {
        if (!IsIn(value))
        {
            return JsonPointer.Find(value, pointer);
        }

        for (var end = 0; ; end = pointer.IndexOf('/', end + 1) is var next and >= 0 ? next : pointer.Length)
        {
            var found = JsonPointer.Find(value, pointer[..end]);
            if (found is not { } part || end == pointer.Length)
            {
                return found;
            }

            if (Of(part) is { } reference)
            {
                return (reference with { At = reference.At + pointer[end..] }).ToJson();
            }
        }
    }

    /// <summary>Returns the value's size in bytes with references resolved. A reference to a part counts as the whole stored value.</summary>
    public static long WholeSizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length + (IsIn(value) ? Named(value) : 0);

    private static long Named(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => (Of(value)?.Bytes ?? 0) + value.EnumerateObject().Sum(member => Named(member.Value)),
            JsonValueKind.Array => value.EnumerateArray().Sum(Named),
            _ => 0,
        };

    /// <summary>Returns the hashes of the stored values that the value refers to.</summary>
    public static IEnumerable<string> HashesIn(JsonElement? value) =>
        value switch
        {
            { ValueKind: JsonValueKind.Object } members => members
                .EnumerateObject()
                .SelectMany(member =>
                    member.NameEquals(Member) && Of(members) is { } reference ? [reference.Hash] : HashesIn(member.Value)
                ),
            { ValueKind: JsonValueKind.Array } items => items.EnumerateArray().SelectMany(item => HashesIn(item)),
            _ => [],
        };

    public void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteStartObject(Member);
        writer.WriteString("hash", Hash);
        writer.WriteNumber("bytes", Bytes);
        if (At.Length > 0)
        {
            writer.WriteString("at", At);
        }

        writer.WriteEndObject();
        writer.WriteEndObject();
    }

    public JsonElement ToJson() => PlainJson.Written(WriteTo);

    /// <summary>Returns the reference as UTF-8 JSON.</summary>
    public byte[] ToText() => PlainJson.Text(WriteTo);
}
