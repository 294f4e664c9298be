using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Coordination.Gateway;

/// <summary>A value that is serialized once, and then copied into its message. A replay delivers every earlier result again, so they are not parsed on their way.</summary>
[JsonConverter(typeof(Converter))]
internal sealed class WrittenJson(byte[] utf8)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerOptions.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private byte[] Utf8 => utf8;

    public static JsonNode Of(object? value)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, Options);
        // A converter may write white space, and a message is one line.
        json.AsSpan().Replace((byte)'\n', (byte)' ');
        return JsonValue.Create(new WrittenJson(json))!;
    }

    private sealed class Converter : JsonConverter<WrittenJson>
    {
        public override WrittenJson Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, WrittenJson value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.Utf8, skipInputValidation: true);
    }
}
