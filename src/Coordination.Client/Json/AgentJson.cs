using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;

namespace Coordination.Client;

/// <summary>
/// The JSON rules of agents' inputs, outputs and answers: camelCase, exact names, enums as names; unknown members, missing required members, null
/// where none is allowed and doubled members are refused with their path.
/// </summary>
internal static class AgentJson
{
    public static readonly JsonSerializerOptions Options = new(JsonSerializerOptions.Strict)
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        MaxDepth = 30,
        // Models, other languages and jsonb do not write a type discriminator first.
        AllowOutOfOrderMetadataProperties = true,
        // Use the encoder of messages, so that a value has the same size in both.
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase, allowIntegerValues: false) },
    };

    public static JsonNode SchemaOf<T>() => Options.GetJsonSchemaAsNode(typeof(T));
}
