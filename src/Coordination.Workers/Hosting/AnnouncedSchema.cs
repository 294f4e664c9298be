using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Workers;

/// <summary>Derives the JSON Schema that an agent announces for its input or output type.</summary>
internal static class AnnouncedSchema
{
    /// <summary>An announcement may be 32 levels deep, and the schema starts at its fourth.</summary>
    private const int MaxDepth = 28;
    private const int MaxBytes = 32 * 1024;

    /// <summary>Workers read and write public fields too.</summary>
    private static readonly JsonSerializerOptions WithFields = new(AgentJson.Options)
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { MemberAccess.AddFields } },
    };

    /// <summary>Returns null if the type has no schema that fits an announcement. The agent works without one.</summary>
    /// <param name="type">The agent's input or output.</param>
    /// <param name="isInput">Whether the schema has the limits that a worker validates.</param>
    /// <param name="hasTitles">Whether each object has its type's name as its title, for code generators.</param>
    public static JsonElement? Of(Type type, bool isInput, bool hasTitles = false) =>
        Of(type, isInput, hasTitles, WithFields) ?? Of(type, isInput, hasTitles, AgentJson.Options);

    private static JsonElement? Of(Type type, bool isInput, bool hasTitles, JsonSerializerOptions options)
    {
        try
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(
                options.GetJsonSchemaAsNode(
                    type,
                    new JsonSchemaExporterOptions
                    {
                        TransformSchemaNode = (context, schema) => Annotate(context, schema, isInput, hasTitles),
                    }
                ),
                AgentJson.Options
            );
            return json.Length > MaxBytes && !hasTitles ? null : JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = MaxDepth });
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The exporter runs the type's own converters, for example to write default values.
            return null;
        }
    }

    private static JsonNode Annotate(JsonSchemaExporterContext context, JsonNode schema, bool isInput, bool hasTitles)
    {
        if (schema is not JsonObject keywords)
        {
            return schema;
        }

        if (hasTitles && keywords.ContainsKey("properties"))
        {
            keywords["title"] = TitleOf(Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type);
        }

        var property = context.PropertyInfo;
        var attributes = new[]
        {
            context.TypeInfo.Type,
            property?.AssociatedParameter?.AttributeProvider,
            property?.AttributeProvider,
        }.SelectMany(source => source?.GetCustomAttributes(inherit: true) ?? []);
        // A worker always validates the input's own members. It validates deeper ones only on request, and outputs never.
        var isValidated = isInput && context.Path is ["properties", _];
        foreach (var attribute in attributes)
        {
            if (attribute is DescriptionAttribute description)
            {
                keywords["description"] = description.Description;
            }

            foreach (var (keyword, limit) in isValidated ? Limits(attribute, context.TypeInfo) : [])
            {
                keywords[keyword] = limit;
            }
        }

        return keywords;
    }

    private static string TitleOf(Type type) => type.Name.Split('`')[0] + string.Concat(type.GenericTypeArguments.Select(TitleOf));

    private static IEnumerable<(string Keyword, double Limit)> Limits(object attribute, JsonTypeInfo member)
    {
        var unit =
            member.Type == typeof(string) ? "Length"
            : member.Kind == JsonTypeInfoKind.Enumerable ? "Items"
            : null;
        (string Keyword, double Limit)[] limits = attribute switch
        {
            RangeAttribute { Minimum: int or double, Maximum: int or double } range when unit is null =>
            [
                (range.MinimumIsExclusive ? "exclusiveMinimum" : "minimum", Convert.ToDouble(range.Minimum, CultureInfo.InvariantCulture)),
                (range.MaximumIsExclusive ? "exclusiveMaximum" : "maximum", Convert.ToDouble(range.Maximum, CultureInfo.InvariantCulture)),
            ],
            StringLengthAttribute text when unit is not null => [($"min{unit}", text.MinimumLength), ($"max{unit}", text.MaximumLength)],
            LengthAttribute length when unit is not null => [($"min{unit}", length.MinimumLength), ($"max{unit}", length.MaximumLength)],
            MinLengthAttribute least when unit is not null => [($"min{unit}", least.Length)],
            MaxLengthAttribute { Length: >= 0 } most when unit is not null => [($"max{unit}", most.Length)],
            _ => [],
        };
        return limits.Where(one => double.IsFinite(one.Limit));
    }
}
