using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>Writes JSON in the format of messages: no white space and minimal escaping.</summary>
internal static class PlainJson
{
    private static readonly JsonWriterOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the written JSON as UTF-8.</summary>
    public static byte[] Text(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, Compact))
        {
            write(writer);
        }

        return buffer.WrittenSpan.ToArray();
    }

    public static JsonElement Written(Action<Utf8JsonWriter> write) => JsonSerializer.Deserialize<JsonElement>(Text(write));
}
