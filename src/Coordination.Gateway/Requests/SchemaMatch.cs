using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>An object whose members differ from those of a program's type. It is a <see cref="MemberMatch"/> that is found by the type's JSON Schema. Pure.</summary>
/// <param name="Reader">The type's name.</param>
/// <param name="Lacking">The members of the type that the object does not have.</param>
/// <param name="Unknown">The members of the object that the type does not declare.</param>
/// <param name="DropsUnknown">Whether the type declares members and says nothing about others, which Pydantic and Zod then discard.</param>
internal sealed record SchemaMatch(string Reader, string[] Lacking, string[] Unknown, bool DropsUnknown)
{
    private const int MaxDepth = 64;

    private static readonly string[] KeywordsOfOtherMembers = ["additionalProperties", "patternProperties", "allOf"];

    /// <summary>Returns null if one of the schemas reads the output. A type has several if it accepts a member under several names.</summary>
    public static string? Renaming(JsonElement output, IReadOnlyList<JsonElement> schemas)
    {
        var notices = schemas
            .Select(schema => Differences(output, schema, schema, depth: 0).Select(one => (one.Reader, one.Lacking, one.Unknown)))
            .Select(objects => MemberMatch.Renaming([.. objects]))
            .ToList();
        return notices.Contains(null) ? null : notices.FirstOrDefault();
    }

    /// <summary>Returns the name of a member that the type would discard, or null.</summary>
    public static string? Dropped(JsonElement value, JsonElement schema) =>
        Differences(value, schema, schema, depth: 0).Where(one => one.DropsUnknown).SelectMany(one => one.Unknown).FirstOrDefault();

    private static IEnumerable<SchemaMatch> Differences(JsonElement value, JsonElement root, JsonElement declared, int depth)
    {
        var schema = JsonShape.Resolved(root, declared);
        if (
            value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array)
            || schema.ValueKind != JsonValueKind.Object
            || depth > MaxDepth
        )
        {
            return [];
        }

        var alternatives = schema
            .At("anyOf")
            .AsItems()
            .Concat(schema.At("oneOf").AsItems())
            .Where(one => one.At("type").AsString() != "null");
        if (alternatives.ToList() is [var first, .. var others])
        {
            // Only the program knows which of several alternatives reads a value.
            return others is [] ? Differences(value, root, first, depth + 1) : [];
        }

        var (properties, additional) = (schema.At("properties"), schema.At("additionalProperties"));
        var inner = value
            .AsItems()
            .Select(item => (Value: item, Schema: schema.At("items")))
            .Concat(
                value
                    .AsMembers()
                    .Select(member => (member.Value, Schema: Has(properties, member.Name) ? properties.At(member.Name) : additional))
            )
            .SelectMany(part => Differences(part.Value, root, part.Schema, depth + 1));
        if (value.ValueKind == JsonValueKind.Array || properties.ValueKind != JsonValueKind.Object)
        {
            return inner;
        }

        string[] lacking = [.. properties.AsMembers().Select(member => member.Name).Where(name => !Has(value, name))];
        string[] unknown = [.. value.AsMembers().Select(member => member.Name).Where(name => !Has(properties, name))];
        var drops = properties.GetPropertyCount() > 0 && !Array.Exists(KeywordsOfOtherMembers, keyword => Has(schema, keyword));
        return inner.Prepend(new(Text.Bounded(schema.At("title").AsString() ?? "The program", 100), lacking, unknown, drops));
    }

    private static bool Has(JsonElement value, string name) => value.At(name).ValueKind != JsonValueKind.Undefined;
}
