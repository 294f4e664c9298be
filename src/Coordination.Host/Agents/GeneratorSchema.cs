using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Host.Exports;

namespace Coordination.Host.Agents;

/// <summary>
/// Rewrites a contract's schemas for code generators, which need named definitions instead of references to paths. Objects become open, because
/// an output may gain members. Roots and list items lose the <c>null</c> that .NET allows wherever it cannot see an annotation.
/// </summary>
internal sealed class GeneratorSchema
{
    private static readonly string[] Subschemas = ["items", "additionalProperties"];
    private static readonly string[] Alternatives = ["anyOf", "oneOf", "allOf", "prefixItems"];
    private static readonly string[] OfTheUse = ["description", "default"];

    private readonly JsonObject definitions = [];
    private readonly Dictionary<JsonNode, string> names = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, string> namesByShape = new(StringComparer.Ordinal);

    public static JsonObject Of(ExportedContract contract)
    {
        var form = new GeneratorSchema();
        var name = Identifier(contract.Name);
        return new JsonObject
        {
            ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
            ["title"] = name,
            ["type"] = "object",
            ["properties"] = new JsonObject
            {
                ["input"] = form.Use(JsonSerializer.SerializeToNode(contract.TitledInput), $"{name}Input", keepsNull: false),
                ["output"] = form.Use(JsonSerializer.SerializeToNode(contract.TitledOutput), $"{name}Output", keepsNull: false),
            },
            ["required"] = new JsonArray("input", "output"),
            ["$defs"] = form.definitions,
        };
    }

    /// <summary>Returns what stands in the place of a schema: a reference for an object's type, and otherwise a rewritten copy.</summary>
    private JsonNode Use(JsonNode? node, string name, bool keepsNull)
    {
        if (node is not JsonObject schema)
            return node?.DeepClone() ?? new JsonObject();
        var target = Resolve(schema);
        if (target == schema && !schema.ContainsKey("properties"))
            return Rewrite(schema, name, keepsNull);

        var use = new JsonObject { ["$ref"] = $"#/$defs/{Define(target, name)}" };
        if (keepsNull && TypesOf(target).Contains("null"))
            use = new JsonObject { ["anyOf"] = new JsonArray(use, new JsonObject { ["type"] = "null" }) };
        foreach (var keyword in OfTheUse.Where(schema.ContainsKey))
            use[keyword] = schema[keyword]?.DeepClone();
        return use;
    }

    /// <summary>.NET repeats a type's schema for each member of that type. Those with one title and the same members share a definition.</summary>
    private string Define(JsonObject schema, string fallback)
    {
        if (names.TryGetValue(schema, out var known))
            return known;
        var title = TextOf(schema["title"]);
        var members =
            (schema["properties"] as JsonObject)?.Select(member =>
                $"{member.Key}:{(member.Value is JsonObject one ? Resolve(one)["type"] : null)}"
            )
            ?? [];
        var shape = $"{title} {string.Join(' ', members)}";
        if (title is not null && namesByShape.TryGetValue(shape, out known))
            return known;

        var stem = Identifier(title ?? fallback);
        var name = stem;
        for (var number = 2; definitions.ContainsKey(name); number++)
            name = $"{stem}{number}";
        // The name is taken first, because the type may contain itself.
        (names[schema], namesByShape[shape], definitions[name]) = (name, name, null);
        var definition = Rewrite(schema, name, keepsNull: false);
        definition.Remove("default");
        definition["title"] = name;
        definitions[name] = definition;
        return name;
    }

    private JsonObject Rewrite(JsonObject schema, string name, bool keepsNull)
    {
        var copy = new JsonObject();
        foreach (var (keyword, value) in schema.Where(member => !IsDropped(member.Key, member.Value)))
        {
            copy[keyword] = value switch
            {
                JsonObject members when keyword == "properties" => new JsonObject(
                    members.Select(one =>
                        KeyValuePair.Create(one.Key, (JsonNode?)Use(one.Value, name + Identifier(one.Key), keepsNull: true))
                    )
                ),
                JsonObject when Subschemas.Contains(keyword) => Use(value, $"{name}Item", keepsNull: false),
                JsonArray cases when Alternatives.Contains(keyword) => new JsonArray([
                    .. cases.Select(one => Use(one, $"{name}Case", keepsNull: true)),
                ]),
                _ => value?.DeepClone(),
            };
        }

        // A number or a boolean allows null only if its type was declared so.
        if (!keepsNull && TypesOf(schema) is [var type and ("object" or "array" or "string"), "null"])
            copy["type"] = type;
        return copy;
    }

    private static bool IsDropped(string keyword, JsonNode? value) =>
        keyword is "$defs" or "definitions" or "$schema" || (keyword == "additionalProperties" && value is not JsonObject);

    /// <summary>Follows a reference within the schema. Returns the schema itself if it has none that can be followed.</summary>
    private static JsonObject Resolve(JsonObject schema)
    {
        if (TextOf(schema["$ref"])?.Split('/') is not ["#", .. var steps])
            return schema;
        var node = schema.Root;
        foreach (
            var step in steps.Select(step => step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal))
        )
            node = node is JsonArray list ? list.Where((_, index) => $"{index}" == step).FirstOrDefault() : (node as JsonObject)?[step];
        return node as JsonObject ?? schema;
    }

    private static string?[] TypesOf(JsonObject schema) => schema["type"] is JsonArray types ? [.. types.Select(TextOf)] : [];

    private static string? TextOf(JsonNode? node) => node is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;

    /// <summary>Turns <c>claim-check.v1</c> into <c>ClaimCheckV1</c>.</summary>
    private static string Identifier(string text) =>
        string.Concat(
            text.Select((letter, index) => index > 0 && char.IsLetterOrDigit(text[index - 1]) ? letter : char.ToUpperInvariant(letter))
                .Where(char.IsLetterOrDigit)
        );
}
