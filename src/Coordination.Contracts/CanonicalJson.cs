using System.ComponentModel;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Coordination.Contracts;

/// <summary>
/// Writes equivalent JSON in one canonical form: members sorted by name, no white space, text in Unicode NFC, and numbers without an
/// exponent, a leading plus or trailing zeros (<c>1e2</c>, <c>100.0</c> and <c>100</c> are equal). Hashes of arguments and scopes are
/// computed from this form. Normalization follows Unicode 14.0 in every process, with or without ICU.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CanonicalJson
{
    private static readonly JsonWriterOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the canonical form of a value in UTF-8.</summary>
    public static byte[] Of(JsonElement value) => WithText(value, Nfc.Of);

    internal static byte[] WithText(JsonElement value, Func<string, string> normalize, bool omitsNullMembers = false)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, Compact))
        {
            Write(writer, value, normalize, omitsNullMembers);
        }

        return buffer.ToArray();
    }

    private static void Write(Utf8JsonWriter writer, JsonElement value, Func<string, string> normalize, bool omitsNullMembers)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (var member in value.EnumerateObject().OrderBy(m => normalize(m.Name), StringComparer.Ordinal))
                {
                    if (omitsNullMembers && member.Value.ValueKind == JsonValueKind.Null)
                    {
                        continue;
                    }

                    writer.WritePropertyName(normalize(member.Name));
                    Write(writer, member.Value, normalize, omitsNullMembers);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                {
                    Write(writer, item, normalize, omitsNullMembers);
                }

                writer.WriteEndArray();
                break;
            case JsonValueKind.String:
                writer.WriteStringValue(normalize(value.GetString()!));
                break;
            case JsonValueKind.Number:
                writer.WriteRawValue(Number(value.GetRawText()), skipInputValidation: true);
                break;
            case JsonValueKind.Undefined:
                writer.WriteNullValue();
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    /// <summary>
    /// Writes a number exactly, in plain decimal notation. Converting it to binary floating point could make two different amounts equal.
    /// </summary>
    private static string Number(string raw)
    {
        var negative = raw[0] == '-';
        var start = negative ? 1 : 0;
        var exponentAt = raw.IndexOfAny(['e', 'E']);
        var mantissa = raw.Substring(start, (exponentAt < 0 ? raw.Length : exponentAt) - start);
        var exponent = exponentAt < 0 ? 0 : Exponent(raw.Substring(exponentAt + 1));
        if (exponent is < -1_000 or > 1_000)
        {
            // No real amount has such an exponent, so the number is not expanded.
            return raw;
        }

        var point = mantissa.IndexOf('.');
        var digits = point < 0 ? mantissa : mantissa.Remove(point, 1);
        var scale = (point < 0 ? 0 : mantissa.Length - point - 1) - exponent;
        if (scale < 0)
        {
            digits += new string('0', -scale);
            scale = 0;
        }

        digits = digits.PadLeft(scale + 1, '0');
        var whole = digits[..^scale].TrimStart('0');
        var fraction = scale == 0 ? "" : digits[^scale..].TrimEnd('0');
        var text = (whole.Length == 0 ? "0" : whole) + (fraction.Length == 0 ? "" : "." + fraction);
        return negative && text != "0" ? "-" + text : text;
    }

    private static int Exponent(string text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value
        : text[0] == '-' ? int.MinValue
        : int.MaxValue;
}
