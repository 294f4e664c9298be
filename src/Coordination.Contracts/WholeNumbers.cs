using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Contracts;

/// <summary>
/// Reads integers that are written like <c>5000.0</c>. JSON has no integer type, JSON Schema accepts this form as an integer, and Python
/// writes computed numbers this way.
/// </summary>
internal static class WholeNumbers
{
    public static bool TryRead(JsonElement value, out long number) =>
        value.TryGetInt64(out number) || (value.TryGetDecimal(out var exact) && IsWhole(exact, out number));

    /// <summary>Adds converters that read what <see cref="TryRead"/> accepts. They write integers as usual.</summary>
    public static void AddTo(IList<JsonConverter> converters)
    {
        converters.Add(new Of64Bits());
        converters.Add(new Of32Bits());
    }

    private static bool IsWhole(decimal exact, out long number)
    {
        var isWhole = exact is >= long.MinValue and <= long.MaxValue && decimal.Truncate(exact) == exact;
        number = isWhole ? (long)exact : 0;
        return isWhole;
    }

    private static long Read(ref Utf8JsonReader reader) =>
        reader.TryGetInt64(out var number) || (reader.TryGetDecimal(out var exact) && IsWhole(exact, out number))
            ? number
            : throw new JsonException("A whole number is expected.");

    private sealed class Of64Bits : JsonConverter<long>
    {
        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            WholeNumbers.Read(ref reader);

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
    }

    private sealed class Of32Bits : JsonConverter<int>
    {
        public override int Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            WholeNumbers.Read(ref reader) is >= int.MinValue and <= int.MaxValue and var number
                ? (int)number
                : throw new JsonException("A whole number of 32 bits is expected.");

        public override void Write(Utf8JsonWriter writer, int value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
    }
}
