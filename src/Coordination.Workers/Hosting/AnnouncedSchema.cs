using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;

namespace Coordination.Workers;

/// <summary>Derives the JSON Schema that an agent announces for its input or output type.</summary>
internal static class AnnouncedSchema
{
    /// <summary>An announcement may be 32 levels deep, and the schema starts at its fourth.</summary>
    private const int MostDepth = 28;
    private const int MostBytes = 32 * 1024;

    private static readonly JsonSchemaExporterOptions WithDescriptions = new() { TransformSchemaNode = Describe };

    /// <summary>Returns null if the type has no schema that fits an announcement. The agent works without one.</summary>
    public static JsonElement? Of(Type type)
    {
        try
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(
                AgentJson.Options.GetJsonSchemaAsNode(type, WithDescriptions),
                AgentJson.Options
            );
            return json.Length > MostBytes ? null : JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = MostDepth });
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The exporter runs the type's own converters, for example to write default values.
            return null;
        }
    }

    private static JsonNode Describe(JsonSchemaExporterContext context, JsonNode schema)
    {
        var property = context.PropertyInfo;
        var description = new[] { property?.AttributeProvider, property?.AssociatedParameter?.AttributeProvider, context.TypeInfo.Type }
            .SelectMany(source => source?.GetCustomAttributes(typeof(DescriptionAttribute), inherit: true) ?? [])
            .OfType<DescriptionAttribute>()
            .FirstOrDefault();
        if (description is not null && schema is JsonObject described)
        {
            described["description"] = description.Description;
        }

        return schema;
    }
}
