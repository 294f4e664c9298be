using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>Rewrites the references of a schema that moves into another document. Pure.</summary>
internal static class SchemaReferences
{
    /// <summary>
    /// Turns each reference of one schema, without its subschemas, into a plain <c>$ref</c>. It drops those that lead to another document, which clients
    /// must not fetch, and those that lead nowhere or in a cycle, which stop a generator.
    /// </summary>
    /// <param name="document">The original document.</param>
    /// <param name="pointer">The original schema.</param>
    /// <param name="copy">Its copy, which is changed.</param>
    /// <param name="referenceTo">Returns the new reference to a pointer, or null to drop it.</param>
    public static void Rewrite(SchemaDocument document, string pointer, JsonObject copy, Func<string, string?> referenceTo)
    {
        foreach (var keyword in SchemaKeywords.Identifiers.Concat(SchemaKeywords.References).Where(keyword => keyword != "$ref"))
            copy.Remove(keyword);
        if (Moved(document.TargetOf(pointer)) is { } reference)
            copy["$ref"] = reference;
        else
            copy.Remove("$ref");
        // OpenAPI's tools take this for a reference, although it is data.
        if (document.At(pointer).At("example").At("$ref").AsString() is not null)
            copy.Remove("example");
        if (
            document.At(pointer).At("discriminator").At("propertyName").AsString() is { } name
            && MappingOf(document, pointer, name, Moved) is { } mapping
        )
            copy["discriminator"] = new JsonObject { ["propertyName"] = name, ["mapping"] = mapping };
        else
            copy.Remove("discriminator");

        string? Moved(string? target) => target is not null && document.EndOf(target) is not null ? referenceTo(target) : null;
    }

    /// <summary>Spells a pointer as the fragment of a URI, without the <c>#</c>.</summary>
    public static string FragmentOf(string pointer) =>
        Uri.EscapeDataString(pointer).Replace("%2F", "/", StringComparison.Ordinal).Replace("%24", "$", StringComparison.Ordinal);

    /// <summary>
    /// Returns a discriminator's new mapping; null unless it maps a string to each case. A generator would take a component's name for a missing value,
    /// and a number for a string. A union without a discriminator allows the same values.
    /// </summary>
    private static JsonObject? MappingOf(SchemaDocument document, string pointer, string propertyName, Func<string?, string?> moved)
    {
        var schema = document.At(pointer);
        var (discriminator, mapping) = (schema.At("discriminator"), new JsonObject());
        var unmapped = (
            from keyword in (string[])["oneOf", "anyOf"]
            from one in schema.At(keyword).AsItems().Index()
            where one.Item.At("type").AsString() != "null"
            select document.TargetOf($"{pointer}/{keyword}/{one.Index}")
        ).ToHashSet(StringComparer.Ordinal);
        foreach (var entry in discriminator.At("mapping").AsMembers())
        {
            if (TargetOf(entry.Value.AsString()) is not { } target || !TakesStrings(target) || moved(target) is not { } reference)
                return null;
            unmapped.Remove(target);
            mapping[entry.Name] = reference;
        }
        return mapping.Count > 0 && unmapped.Count == 0 ? mapping : null;

        // A mapping may have the name of a definition instead of a reference.
        string? TargetOf(string? value) =>
            value is null
                ? null
                : SchemaKeywords
                    .Definitions.Select(keyword => JsonPointer.Append($"#/{keyword}", value))
                    .Prepend(value)
                    .Select(reference => document.Resolve(pointer, reference))
                    .FirstOrDefault(target => target is not null);

        bool TakesStrings(string target) =>
            document.At(target).At("properties").At(propertyName) is var property
            && property
                .At("enum")
                .AsItems()
                .Append(property.At("const"))
                .All(value => value.ValueKind is JsonValueKind.String or JsonValueKind.Undefined);
    }
}
