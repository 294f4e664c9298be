using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Workers;

/// <summary>Finds the members of a JSON value that its type does not declare. Pure.</summary>
internal static class UnknownMembers
{
    /// <summary>Returns the value without those of them that are null, at any depth.</summary>
    public static JsonElement WithoutNulls(JsonElement json, Type type)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            Write(writer, json, type);
        }

        return JsonElement.Parse(buffer.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter writer, JsonElement json, Type type)
    {
        var contract = MemberAccess.ContractOf(type);
        if (json.ValueKind == JsonValueKind.Array && contract.Kind == JsonTypeInfoKind.Enumerable)
        {
            writer.WriteStartArray();
            foreach (var item in json.EnumerateArray())
            {
                Write(writer, item, contract.ElementType!);
            }

            writer.WriteEndArray();
        }
        else if (json.ValueKind == JsonValueKind.Object && contract.Kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary)
        {
            writer.WriteStartObject();
            foreach (var member in json.EnumerateObject())
            {
                var declared = contract.ElementType ?? MemberAccess.TypeOf(contract, member.Name);
                if (declared is not null || member.Value.ValueKind != JsonValueKind.Null)
                {
                    writer.WritePropertyName(member.Name);
                    Write(writer, member.Value, declared ?? typeof(JsonElement));
                }
            }

            writer.WriteEndObject();
        }
        else
        {
            json.WriteTo(writer);
        }
    }
}
