using System.Runtime.InteropServices;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// Replaces the large parts of a JSON value with references. Small parts stay inline for readers that need nothing else. The result is the same in every process, so a
/// resubmitted plan is recognized as the same plan.
/// </summary>
internal sealed class LargeParts
{
    /// <summary>The maximum size of a reference in bytes.</summary>
    public const int OfReference = 112;

    private readonly Dictionary<string, byte[]> bodies = new(StringComparer.Ordinal);

    /// <summary>The extracted values by hash.</summary>
    public IReadOnlyDictionary<string, byte[]> Bodies => bodies;

    /// <summary>Reduces the value to at most <paramref name="most"/> bytes. The limit must exceed the size of a reference.</summary>
    public JsonElement TakeFrom(JsonElement value, int most)
    {
        // Normalize first, so that sizes and member names match the stored text.
        var plain = PlainJson.Written(value.WriteTo);
        return PlainJson.Written(writer => Write(writer, plain, most));
    }

    /// <summary>
    /// Extracts whole members, the largest first, until the object fits the limit or no member is left. Members that contain references stay inline, because references
    /// inside a stored value are not resolved.
    /// </summary>
    public JsonElement TakeMembersFrom(JsonElement value, int most)
    {
        var plain = PlainJson.Written(value.WriteTo);
        var left = SizeOf(plain);
        var taken = new HashSet<string>(StringComparer.Ordinal);
        foreach (var member in plain.EnumerateObject().Where(IsFree).OrderByDescending(member => SizeOf(member.Value)))
        {
            if (left <= most)
            {
                break;
            }

            left -= SizeOf(member.Value) - OfReference;
            taken.Add(member.Name);
        }

        return PlainJson.Written(writer =>
        {
            writer.WriteStartObject();
            foreach (var member in plain.EnumerateObject())
            {
                writer.WritePropertyName(member.Name);
                if (taken.Contains(member.Name))
                {
                    TakeOut(writer, member.Value);
                }
                else
                {
                    member.Value.WriteTo(writer);
                }
            }

            writer.WriteEndObject();
        });
    }

    private static bool IsFree(JsonProperty member) => !member.NameEquals(BodyReference.Member) && !BodyReference.IsIn(member.Value);

    private void Write(Utf8JsonWriter writer, JsonElement value, int most)
    {
        if (IsNamedAsReference(value) || (SizeOf(value) > most && SizeWithout(value, most) > most))
        {
            TakeOut(writer, value);
        }
        else if (SizeOf(value) <= most && !BodyReference.IsIn(value))
        {
            value.WriteTo(writer);
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            writer.WriteStartArray();
            foreach (var item in value.EnumerateArray())
            {
                Write(writer, item, most);
            }

            writer.WriteEndArray();
        }
        else
        {
            writer.WriteStartObject();
            foreach (var member in value.EnumerateObject())
            {
                writer.WritePropertyName(member.Name);
                Write(writer, member.Value, most);
            }

            writer.WriteEndObject();
        }
    }

    private void TakeOut(Utf8JsonWriter writer, JsonElement value)
    {
        var text = JsonMarshal.GetRawUtf8Value(value).ToArray();
        var reference = BodyReference.To(text);
        bodies[reference.Hash] = text;
        reference.WriteTo(writer);
    }

    /// <summary>Whether a user's object has the reserved member. Such an object is extracted whole, so it is not mistaken for a reference.</summary>
    private static bool IsNamedAsReference(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(BodyReference.Member, out _);

    /// <summary>Returns the size in bytes of an object or array after its large parts are extracted.</summary>
    private static int SizeWithout(JsonElement value, int most) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => SizeOf(value) - value.EnumerateObject().Sum(member => Saved(member.Value, most)),
            JsonValueKind.Array => SizeOf(value) - value.EnumerateArray().Sum(item => Saved(item, most)),
            _ => int.MaxValue,
        };

    private static int Saved(JsonElement part, int most) =>
        SizeOf(part) <= most ? 0
        : SizeWithout(part, most) is var left && left <= most ? SizeOf(part) - left
        : SizeOf(part) - OfReference;

    private static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;
}
