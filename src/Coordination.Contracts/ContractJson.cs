using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Contracts;

/// <summary>Serializes messages as compact UTF-8 JSON with camelCase names. Optional members without a value are omitted.</summary>
public static class ContractJson
{
    /// <summary>
    /// The read-only serializer options. They support the messages, <see cref="V1.RunPlan"/>, <see cref="V1.Problem"/>,
    /// <see cref="Envelope"/>, JSON elements and collections of these. Unknown members are skipped; <see cref="ContractReader"/>, which
    /// knows the sender's version, decides whether they are allowed.
    /// </summary>
    public static JsonSerializerOptions Options { get; } = Create();

    /// <summary>Serializes a message without validating it. The receiver's <see cref="ContractReader"/> validates it.</summary>
    public static byte[] Serialize<T>(T message)
        where T : notnull => Serialize(message, message.GetType());

    /// <summary>Serializes a message of the given type.</summary>
    public static byte[] Serialize(object message, Type type) => JsonSerializer.SerializeToUtf8Bytes(message, Options.GetTypeInfo(type));

    private static JsonSerializerOptions Create()
    {
        var options = new JsonSerializerOptions
        {
            TypeInfoResolver = ContractJsonContext.Default,
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
            AllowDuplicateProperties = false,
            // PostgreSQL's jsonb reorders members.
            AllowOutOfOrderMetadataProperties = true,
            // Bodies are never pasted into HTML; escaping every non-ASCII character would cost up to six times the bytes.
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
        options.MakeReadOnly();
        return options;
    }
}
