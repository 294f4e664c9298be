using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>JSON Schema counts <c>4900.0</c> and <c>49e2</c> as integers, and .NET's integer types refuse them. Pure.</summary>
internal static class PlainIntegers
{
    /// <summary>Returns the value with such numbers spelled as integers; null if it has none.</summary>
    public static JsonElement? Of(JsonElement json)
    {
        var text = Encoding.UTF8.GetBytes(json.GetRawText());
        var (plain, copied) = (new ArrayBufferWriter<byte>(), 0);
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = 256 });
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.Number && IsWhole(reader, out var number))
            {
                plain.Write(text.AsSpan(copied, (int)reader.TokenStartIndex - copied));
                plain.Write(Encoding.ASCII.GetBytes(number.ToString("F0", CultureInfo.InvariantCulture)));
                copied = (int)reader.BytesConsumed;
            }
        }

        plain.Write(text.AsSpan(copied));
        return copied == 0 ? null : JsonElement.Parse(plain.WrittenSpan, new JsonDocumentOptions { MaxDepth = 256 });
    }

    /// <summary>A decimal rounds a tiny number to zero, which a double does not.</summary>
    private static bool IsWhole(Utf8JsonReader reader, out decimal number) =>
        reader.TryGetDecimal(out number)
        && reader.ValueSpan.ContainsAny(".eE"u8)
        && decimal.IsInteger(number)
        && double.IsInteger(reader.GetDouble());
}
