using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Rules;

/// <summary>What the rules of both providers need to know about JSON Schema and names.</summary>
internal static class Schemas
{
    /// <summary>The schema and all schemas inside it, each with the keys that lead to it.</summary>
    public static IEnumerable<(JsonObject Schema, string[] Path)> Walk(JsonNode? root, params string[] path)
    {
        if (root is not JsonObject schema)
            return [];
        var inner = schema.SelectMany(keyword =>
            keyword switch
            {
                { Key: "properties" or "$defs" or "definitions", Value: JsonObject named } => named.SelectMany(entry =>
                    Walk(entry.Value, [.. path, keyword.Key, entry.Key])
                ),
                { Key: "anyOf" or "oneOf" or "allOf" or "prefixItems", Value: JsonArray list } => list.SelectMany(
                    (item, i) => Walk(item, [.. path, keyword.Key, $"{i}"])
                ),
                { Key: "items" or "additionalProperties" } => Walk(keyword.Value, [.. path, keyword.Key]),
                _ => [],
            }
        );
        return inner.Prepend((schema, path));
    }

    /// <summary>Whether the type is this one or a union with it.</summary>
    public static bool Allows(this JsonObject schema, string type) =>
        schema.Type() == type || schema.Items("type").Any(one => one.AsText() == type);

    public static bool IsOpenObject(this JsonObject schema) => schema.Allows("object") && schema.Flag("additionalProperties") is not false;

    /// <summary>Whether the name matches ^[a-zA-Z0-9_-]+$.</summary>
    public static bool IsName(string name) => name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');
}
