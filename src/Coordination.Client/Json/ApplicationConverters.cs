using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>
/// Applies the converters of <see cref="CoordinationJson.AddConverters"/>. They belong to the process, because a plan is built and an output is read
/// without services. A type's JSON never changes while the process runs, so a converter that comes too late is refused.
/// </summary>
internal sealed class ApplicationConverters : JsonConverterFactory
{
    private readonly Lock gate = new();
    private readonly List<JsonConverter> registered = [];

    /// <summary>The converter of each type that has been used; null if it has none.</summary>
    private readonly Dictionary<Type, JsonConverter?> chosen = [];

    private ApplicationConverters() { }

    public static ApplicationConverters Instance { get; } = new();

    public void Add(JsonConverter[] converters)
    {
        lock (gate)
        {
            if (chosen.FirstOrDefault(use => use.Value is null && converters.Any(one => one.CanConvert(use.Key))).Key is { } used)
            {
                throw new InvalidOperationException(
                    $"Coordination has already used the type {used} without a converter. Call CoordinationJson.AddConverters first: "
                        + "at the start of the program or, in a test project, in a [ModuleInitializer]."
                );
            }

            registered.AddRange(converters.Except(registered));
        }
    }

    public override bool CanConvert(Type typeToConvert) => ConverterOf(typeToConvert) is not null;

    public override JsonConverter? CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        ConverterOf(typeToConvert) is var converter && converter is JsonConverterFactory factory
            ? factory.CreateConverter(typeToConvert, options)
            : converter;

    /// <summary>Stored hashes, other languages and the engine's own messages depend on the JSON of these types.</summary>
    private static bool IsFixed(Type type) =>
        PlainValues.IsScalar(type)
        || type == typeof(object)
        || type == typeof(JsonElement)
        || type.IsAssignableTo(typeof(JsonNode))
        || type.Namespace == "Microsoft.Extensions.AI"
        || type.Assembly == typeof(ApplicationConverters).Assembly
        || type.Assembly == typeof(Envelope).Assembly;

    private JsonConverter? ConverterOf(Type type)
    {
        // The serializer wraps the converter of a nullable's underlying type.
        if (IsFixed(type) || Nullable.GetUnderlyingType(type) is not null)
        {
            return null;
        }

        lock (gate)
        {
            return chosen.TryGetValue(type, out var known) ? known : chosen[type] = registered.Find(one => one.CanConvert(type));
        }
    }
}
