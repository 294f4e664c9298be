using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Host.Exports;

namespace Coordination.Host.Agents;

/// <summary>
/// Rewrites a contract's schemas for code generators, which need named definitions instead of references to paths. Objects become open, because
/// an output may gain members. Roots and list items lose the <c>null</c> that .NET allows wherever it cannot see an annotation.
/// </summary>
internal sealed class GeneratorSchema(SchemaDocument document, JsonObject definitions, Dictionary<string, string> namesByShape)
{
    private static readonly string[] OfTheUse = ["description", "default"];

    private readonly Dictionary<string, string> namesByPointer = new(StringComparer.Ordinal);

    public static JsonObject Of(ExportedContract contract)
    {
        var (definitions, namesByShape) = (new JsonObject(), new Dictionary<string, string>(StringComparer.Ordinal));
        var name = Identifier(contract.Name);
        return new JsonObject
        {
            ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
            ["title"] = name,
            ["type"] = "object",
            ["properties"] = new JsonObject
            {
                ["input"] = Side(contract.TitledInput, "Input"),
                ["output"] = Side(contract.TitledOutput, "Output"),
            },
            ["required"] = new JsonArray("input", "output"),
            ["$defs"] = definitions,
        };

        JsonNode Side(JsonElement? schema, string side) =>
            new GeneratorSchema(new(schema ?? default), definitions, namesByShape).Use("", name + side, keepsNull: false);
    }

    /// <summary>Returns what stands in the place of a schema: a reference for an object's type, and otherwise a rewritten copy.</summary>
    private JsonNode Use(string pointer, string name, bool keepsNull)
    {
        var (schema, target) = (document.At(pointer), Resolve(pointer));
        if (schema.ValueKind != JsonValueKind.Object)
            return schema.ValueKind is JsonValueKind.True or JsonValueKind.False ? schema.GetBoolean() : new JsonObject();
        if (target == pointer && !schema.TryGetProperty("properties", out _))
            return Rewrite(pointer, name, keepsNull);

        var use = new JsonObject { ["$ref"] = ReferenceTo(target, name) };
        if (keepsNull && TypesOf(target).Contains("null"))
            use = new JsonObject { ["anyOf"] = new JsonArray(use, new JsonObject { ["type"] = "null" }) };
        foreach (var member in schema.EnumerateObject().Where(member => OfTheUse.Contains(member.Name)))
            use[member.Name] = JsonSerializer.SerializeToNode(member.Value);
        return use;
    }

    private string? ReferenceTo(string pointer, string name) =>
        document.At(pointer).ValueKind == JsonValueKind.Object ? $"#/$defs/{Define(pointer, name)}" : null;

    /// <summary>.NET repeats a type's schema for each member of that type. Those with one title and the same members share a definition.</summary>
    private string Define(string pointer, string fallback)
    {
        if (namesByPointer.TryGetValue(pointer, out var known))
            return known;
        var title = document.At(pointer).At("title").AsString();
        var members =
            from member in document.At(pointer).At("properties").AsMembers()
            let target = Resolve(JsonPointer.Append($"{pointer}/properties", member.Name))
            select $"{member.Name}:{document.At(target).At("type").AsString()}{string.Join(',', TypesOf(target))}";
        var shape = $"{title} {string.Join(' ', members)}";
        if (title is not null && namesByShape.TryGetValue(shape, out known))
            return known;

        var stem = Identifier(title ?? fallback);
        var name = stem;
        for (var number = 2; definitions.ContainsKey(name); number++)
            name = $"{stem}{number}";
        // The name is taken first, because the type may contain itself.
        (namesByPointer[pointer], namesByShape[shape], definitions[name]) = (name, name, null);
        var definition = Rewrite(pointer, name, keepsNull: false);
        definition.Remove("default");
        definition["title"] = name;
        definitions[name] = definition;
        return name;
    }

    private JsonObject Rewrite(string pointer, string name, bool keepsNull)
    {
        var copy = document.Copy(pointer, Subschema, Keeps)!.AsObject();
        SchemaReferences.Rewrite(document, pointer, copy, target => ReferenceTo(target, $"{name}Case"));
        // A number or a boolean allows null only if its type was declared so.
        if (!keepsNull && TypesOf(pointer) is [var type and ("object" or "array" or "string"), "null"])
            copy["type"] = type;
        return copy;

        JsonNode Subschema(string keyword, string place) =>
            keyword switch
            {
                "properties" => Use(place, name + Identifier(JsonPointer.Tokens(place)[^1]), keepsNull: true),
                "items" or "additionalProperties" => Use(place, $"{name}Item", keepsNull: false),
                _ => Use(place, $"{name}Case", keepsNull: true),
            };

        bool Keeps(string keyword) =>
            !SchemaKeywords.Definitions.Contains(keyword)
            && (keyword != "additionalProperties" || document.At(pointer).At(keyword).ValueKind == JsonValueKind.Object);
    }

    /// <summary>Follows a reference. Returns the pointer itself if it has none that leads to an object.</summary>
    private string Resolve(string pointer) =>
        document.TargetOf(pointer) is { } target
        && document.EndOf(target) is not null
        && document.At(target).ValueKind == JsonValueKind.Object
            ? target
            : pointer;

    private string?[] TypesOf(string pointer) => [.. document.At(pointer).At("type").AsItems().Select(type => type.AsString())];

    /// <summary>Turns <c>claim-check.v1</c> into <c>ClaimCheckV1</c>.</summary>
    private static string Identifier(string text) =>
        string.Concat(
            text.Select((letter, index) => index > 0 && char.IsLetterOrDigit(text[index - 1]) ? letter : char.ToUpperInvariant(letter))
                .Where(char.IsLetterOrDigit)
        );
}
