using System.Text.Json;

namespace Coordination.TestHost;

/// <summary>Compares the JSON Schemas that the library derives from types. What a schema leaves open passes. Pure.</summary>
internal static class Schemas
{
    /// <summary>Returns the path of the first value that fits <paramref name="before"/> and not <paramref name="now"/>; null if there is none.</summary>
    public static string? Narrowed(JsonElement? before, JsonElement? now, string path)
    {
        if (Loses(Types(before), Types(now)) || Loses(Values(before, "enum"), Values(now, "enum")))
        {
            return path;
        }

        if (Member(before, "properties") is { ValueKind: JsonValueKind.Object } old && Member(now, "properties") is { } members)
        {
            return old.EnumerateObject()
                .Select(one =>
                    Member(members, one.Name) is { } kept ? Narrowed(one.Value, kept, $"{path}.{one.Name}") : $"{path}.{one.Name}"
                )
                .Concat(Values(now, "required").Except(Values(before, "required")).Select(name => $"{path}.{name}"))
                .FirstOrDefault(found => found is not null);
        }

        return Member(before, "items") is { } items ? Narrowed(items, Member(now, "items"), $"{path}[]") : null;

        static bool Loses(List<string> was, List<string> left) => left.Count > 0 && was.Except(left).Any();
    }

    /// <summary>Returns the schema of the value at a path of member names; null if it is unknown.</summary>
    public static JsonElement? At(JsonElement? schema, params IEnumerable<string> path) =>
        path.Aggregate(schema, (parent, name) => Member(Member(parent, "properties"), name));

    /// <summary>Returns the JSON types that the schema allows, where "number" includes "integer". It is empty if the schema does not say.</summary>
    public static List<string> Types(JsonElement? schema) =>
        Values(schema, "type") is var types && types.Contains("number") ? [.. types, "integer"] : types;

    public static string TypeOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => "object",
            JsonValueKind.Array => "array",
            JsonValueKind.String => "string",
            JsonValueKind.Number => value.TryGetDecimal(out var number) && decimal.IsInteger(number) ? "integer" : "number",
            JsonValueKind.True or JsonValueKind.False => "boolean",
            _ => "null",
        };

    private static List<string> Values(JsonElement? schema, string keyword) =>
        Member(schema, keyword) switch
        {
            null => [],
            { ValueKind: JsonValueKind.Array } many => [.. many.EnumerateArray().Select(one => one.ToString())],
            { } one => [one.ToString()],
        };

    private static JsonElement? Member(JsonElement? json, string name) =>
        json is { ValueKind: JsonValueKind.Object } members && members.TryGetProperty(name, out var value) ? value : null;
}
