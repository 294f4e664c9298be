using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Host.Exports;

/// <summary>
/// Adds to a .NET type's schema what only the type tells: the kinds of numbers and times, names, and items that are never null.
/// </summary>
internal static class DotNetSchema
{
    public const string NotNull = "x-not-null";
    public const string OffsetTime = "date-time-offset";

    private static readonly JsonSerializerOptions WithFields = new(AgentJson.Options)
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { MemberAccess.AddFields } },
    };

    public static JsonElement Refine(JsonElement titled, Type type)
    {
        var root = JsonSerializer.SerializeToNode(titled);
        try
        {
            Annotate(root, type, WithFields);
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException)
        {
            // The worker's schema lacks the fields then too.
            Annotate(root, type, AgentJson.Options);
        }
        if (root is JsonObject schema && Nullable.GetUnderlyingType(type) is null)
            schema[NotNull] = true;
        return JsonSerializer.SerializeToElement(root);
    }

    private static void Annotate(JsonNode? root, Type type, JsonSerializerOptions options)
    {
        options.GetJsonSchemaAsNode(type, new JsonSchemaExporterOptions { TransformSchemaNode = Visit });

        JsonNode Visit(JsonSchemaExporterContext context, JsonNode generated)
        {
            if (context.Path.ToArray().Aggregate(root, Child) is JsonObject schema)
                Describe(schema, context);
            return generated;
        }
    }

    private static JsonNode? Child(JsonNode? node, string step) =>
        node is JsonArray list ? list.ElementAtOrDefault(JsonPointer.Index(step) ?? -1) : (node as JsonObject)?[step];

    private static void Describe(JsonObject schema, JsonSchemaExporterContext context)
    {
        var type = Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type;
        if (FormatOf(type) is { } format)
            schema["format"] = format;
        if (type.IsEnum || context.TypeInfo.Kind == JsonTypeInfoKind.Object)
            schema.TryAdd("title", type.Name.Split('`')[0]);
        if (context.TypeInfo.Properties.Any(property => property.IsExtensionData))
            schema["additionalProperties"] = true;

        var annotations = new NullabilityInfoContext();
        var member = context.PropertyInfo?.AttributeProvider switch
        {
            PropertyInfo property => annotations.Create(property),
            FieldInfo field => annotations.Create(field),
            _ => null,
        };
        // The type of a contract has no annotations, so its items count as not nullable.
        MarkItems(schema, member, isNotNull: context.Path.IsEmpty && context.TypeInfo.ElementType is { IsValueType: false });
    }

    private static void MarkItems(JsonObject schema, NullabilityInfo? collection, bool isNotNull)
    {
        if ((schema["items"] ?? schema["additionalProperties"]) is not JsonObject items)
            return;
        var item = collection?.ElementType ?? collection?.GenericTypeArguments.LastOrDefault();
        if (isNotNull || item?.ReadState == NullabilityState.NotNull)
            items[NotNull] = true;
        MarkItems(items, item, isNotNull: false);
    }

    private static string? FormatOf(Type type) =>
        type == typeof(DateTimeOffset) ? OffsetTime
        : type == typeof(decimal) ? "decimal"
        : type == typeof(int) ? "int32"
        : type == typeof(long) || type == typeof(ulong) || type == typeof(Int128) || type == typeof(UInt128) ? "int64"
        : null;
}
