using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Finds, by an agent's input schema, the omitted values that its program would not supply itself. Pure.</summary>
internal static class RemoteDefaultValues
{
    private const int MaxNesting = 4;

    private static readonly JsonElement AnyValue = JsonElement.Parse("{}");

    public static List<CallerValue> Of(JsonElement? schema, JsonElement? omitted) =>
        [.. OmittedInput.EntriesOf(omitted).SelectMany(entry => Judge(schema ?? AnyValue, entry))];

    private static IEnumerable<CallerValue> Judge(JsonElement root, JsonProperty entry)
    {
        List<JsonElement> members = [root];
        foreach (var token in JsonPointer.Tokens(entry.Name))
        {
            members = [.. members.SelectMany(one => Alternatives(root, one)).SelectMany(owner => MemberOf(owner, token)).Distinct()];
        }

        var defaults = members.Select(member => member.At("default")).Where(value => value.ValueKind != JsonValueKind.Undefined).ToList();
        if (entry.Value.ValueKind != JsonValueKind.Null)
        {
            var isSupplied = defaults.Count == members.Count && defaults.TrueForAll(value => JsonElement.DeepEquals(value, entry.Value));
            return isSupplied ? [] : [new(entry, Fits: true)];
        }

        // An absent member without a default already means null, and many schemas allow only that spelling.
        return defaults.Exists(value => value.ValueKind != JsonValueKind.Null)
            ? [new(entry, Fits: members.SelectMany(one => Alternatives(root, one)).Any(AllowsNull))]
            : [];
    }

    private static IEnumerable<JsonElement> Alternatives(JsonElement root, JsonElement schema, int nesting = 0)
    {
        schema = JsonShape.Resolved(root, schema);
        var parts = schema.At("anyOf").AsItems().Concat(schema.At("oneOf").AsItems()).Concat(schema.At("allOf").AsItems()).ToList();
        return schema.ValueKind == JsonValueKind.True ? [AnyValue]
            : schema.ValueKind != JsonValueKind.Object ? []
            : parts.Count == 0 || nesting == MaxNesting ? [schema]
            : parts.SelectMany(part => Alternatives(root, part, nesting + 1));
    }

    /// <summary>A schema that lists its members has no other ones. A schema that lists none takes any.</summary>
    private static IEnumerable<JsonElement> MemberOf(JsonElement owner, string token)
    {
        if (owner.At("properties") is { ValueKind: JsonValueKind.Object } listed && listed.GetPropertyCount() > 0)
        {
            return token == OmittedInput.Every ? listed.EnumerateObject().Select(member => member.Value)
                : listed.TryGetProperty(token, out var member) ? [member]
                : [];
        }

        var types = JsonShape.Types(owner);
        return (types.Contains("array") ? owner.At("items") : owner.At("additionalProperties")) switch
        {
            { ValueKind: JsonValueKind.Object } item => [item],
            { ValueKind: JsonValueKind.False } => [],
            _ => types.Count == 0 || types.Contains("object") || types.Contains("array") ? [AnyValue] : [],
        };
    }

    private static bool AllowsNull(JsonElement schema) =>
        JsonShape.Types(schema) is var types && (types.Count == 0 || types.Contains("null"));
}
