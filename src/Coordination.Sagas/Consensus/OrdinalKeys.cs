using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Sagas.Consensus;

/// <summary>Reads a sorted dictionary with ordinal keys. The serializer's default sorts by culture, and treats some different keys as equal.</summary>
internal sealed class OrdinalKeys<T> : JsonConverter<ImmutableSortedDictionary<string, T>>
{
    public override ImmutableSortedDictionary<string, T>? Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => JsonSerializer.Deserialize(ref reader, Unsorted(options))?.ToImmutableSortedDictionary(StringComparer.Ordinal);

    public override void Write(Utf8JsonWriter writer, ImmutableSortedDictionary<string, T> value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, Unsorted(options));

    private static JsonTypeInfo<IReadOnlyDictionary<string, T>> Unsorted(JsonSerializerOptions options) =>
        options.GetTypeInfo<IReadOnlyDictionary<string, T>>();
}
