using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Contracts.Gate;

/// <summary>Collects one named, described schema per record, so that code generators produce one type for each.</summary>
internal sealed class BodySchemas(XmlComments comments)
{
    private readonly SortedDictionary<string, JsonObject> records = new(StringComparer.Ordinal);

    public IEnumerable<(string Name, JsonObject Schema)> All => records.Select(record => (record.Key, record.Value));

    /// <summary>Returns the schema of a type. A record is added to <see cref="All"/> and referenced.</summary>
    public JsonObject Of(Type type)
    {
        var info = ContractJson.Options.GetTypeInfo(type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Object => Record(info),
            JsonTypeInfoKind.Enumerable => new() { ["type"] = "array", ["items"] = Of(info.ElementType!) },
            JsonTypeInfoKind.Dictionary => new() { ["type"] = "object", ["additionalProperties"] = Of(info.ElementType!) },
            // The schema of arbitrary JSON is "true", which cannot carry a description.
            _ => SchemaExport.Of(type) as JsonObject ?? [],
        };
    }

    private JsonObject Record(JsonTypeInfo info)
    {
        var schema = new JsonObject { ["type"] = "object" };
        if (records.TryAdd(info.Type.Name, schema))
        {
            Describe(schema, comments.Summary(info.Type));
            schema["properties"] = Nodes.Object(info.Properties.Select(property => (property.Name, Member(property))));
            if (info.Properties.Where(property => property.IsRequired).Select(property => property.Name).ToList() is [_, ..] required)
            {
                schema["required"] = Nodes.Array(required);
            }
        }

        return Nodes.Ref($"components/schemas/{info.Type.Name}");
    }

    private JsonObject Member(JsonPropertyInfo property)
    {
        var (schema, summary) = (Of(property.PropertyType), comments.Summary((PropertyInfo)property.AttributeProvider!));
        if (summary is not null && schema.ContainsKey("$ref"))
        {
            // JSON Schema draft 7, on which AsyncAPI builds, ignores the siblings of a reference.
            schema = new JsonObject { ["allOf"] = new JsonArray(schema) };
        }

        Describe(schema, summary);
        return schema;
    }

    private static void Describe(JsonObject schema, string? description)
    {
        if (description is not null)
        {
            schema["description"] = description;
        }
    }
}
