using System.Text.Json;
using System.Text.RegularExpressions;

namespace Coordination.Client;

/// <summary>
/// The JSON Schema keywords of an operator's input schema. The agent does not know this schema, so the server enforces all of it, and refuses a schema with a
/// keyword that it would ignore. Pure.
/// </summary>
internal static class SchemaConstraints
{
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);
    private static readonly string[] Types = ["object", "array", "string", "integer", "number", "boolean", "null"];
    private static readonly string[] Annotations =
    [
        "$schema",
        "$comment",
        "title",
        "description",
        "default",
        "examples",
        "format",
        "deprecated",
    ];
    private static readonly string[] Bounds =
    [
        "minimum",
        "maximum",
        "exclusiveMinimum",
        "exclusiveMaximum",
        "minLength",
        "maxLength",
        "minItems",
        "maxItems",
    ];
    private static readonly string[] Assertions =
    [
        "type",
        "enum",
        "const",
        "pattern",
        "required",
        "properties",
        "additionalProperties",
        "items",
        "$ref",
        "$defs",
        .. Bounds,
    ];

    /// <summary>Lists the faults of a schema. Each path is empty or starts with a dot.</summary>
    public static IEnumerable<(string Path, string Rule)> Faults(JsonElement schema) =>
        schema.At("type").AsString() == "object"
            ? Faults(schema, schema, "")
            : [("", "must have \"type\": \"object\", because arguments and the inputs of steps are objects")];

    /// <summary>Checks the keywords that <see cref="JsonShapeCheck"/> skips or reads leniently. Returns the violation, or null.</summary>
    public static string? Violation(JsonElement schema, JsonElement value)
    {
        if (schema.TryGetProperty("enum", out var allowed) && !allowed.AsItems().Any(one => JsonElement.DeepEquals(one, value)))
            return $"It must be one of {allowed.GetRawText()}.";
        if (schema.TryGetProperty("const", out var only) && !JsonElement.DeepEquals(only, value))
            return $"It must be {only.GetRawText()}.";
        return value.ValueKind switch
        {
            JsonValueKind.Number => NumberViolation(schema, value),
            JsonValueKind.Array => Count(schema, value.GetArrayLength(), "Items", "items"),
            JsonValueKind.String => Count(schema, value.GetString()!.EnumerateRunes().Count(), "Length", "characters")
                ?? Mismatch(schema, value.GetString()!),
            _ => null,
        };
    }

    private static string? NumberViolation(JsonElement schema, JsonElement value)
    {
        return Compare("minimum") < 0 ? $"It must be at least {schema.At("minimum")}."
            : Compare("maximum") > 0 ? $"It must be at most {schema.At("maximum")}."
            : Compare("exclusiveMinimum") <= 0 ? $"It must be greater than {schema.At("exclusiveMinimum")}."
            : Compare("exclusiveMaximum") >= 0 ? $"It must be less than {schema.At("exclusiveMaximum")}."
            : null;

        int? Compare(string keyword) =>
            !schema.TryGetProperty(keyword, out var bound) ? null
            : value.TryGetDecimal(out var exact) && bound.TryGetDecimal(out var limit) ? exact.CompareTo(limit)
            : value.GetDouble().CompareTo(bound.GetDouble());
    }

    private static string? Count(JsonElement schema, int count, string keyword, string unit) =>
        schema.TryGetProperty($"min{keyword}", out var least) && count < least.GetDouble() ? $"It must have at least {least} {unit}."
        : schema.TryGetProperty($"max{keyword}", out var most) && count > most.GetDouble() ? $"It must have at most {most} {unit}."
        : null;

    private static string? Mismatch(JsonElement schema, string text)
    {
        try
        {
            return schema.At("pattern").AsString() is { } pattern && !IsMatch(text, pattern) ? $"It must match {pattern}." : null;
        }
        catch (RegexMatchTimeoutException)
        {
            return "It is too long to be matched against its pattern.";
        }
    }

    // In .NET, unlike in JSON Schema, a final $ also matches before a last line break.
    private static bool IsMatch(string text, string pattern) =>
        Regex.IsMatch(
            text,
            pattern is [.. var start, '$'] && !start.EndsWith('\\') ? $@"{start}\z" : pattern,
            RegexOptions.ECMAScript,
            MatchTimeout
        );

    private static IEnumerable<(string, string)> Faults(JsonElement root, JsonElement schema, string path)
    {
        if (schema.ValueKind is not (JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False))
            yield return (path, "must be a schema: an object, true or false");
        foreach (var keyword in schema.AsMembers().Where(keyword => !Annotations.Contains(keyword.Name)))
        {
            var at = $"{path}.{keyword.Name}";
            if (Fault(root, schema, keyword.Name, keyword.Value) is { } rule)
                yield return (at, rule);
            var inner = keyword.Name switch
            {
                "items" or "additionalProperties" => Faults(root, keyword.Value, at),
                "properties" or "$defs" => keyword
                    .Value.AsMembers()
                    .SelectMany(member => Faults(root, member.Value, $"{at}.{member.Name}")),
                _ => [],
            };
            foreach (var fault in inner)
                yield return fault;
        }
    }

    private static string? Fault(JsonElement root, JsonElement schema, string keyword, JsonElement value) =>
        keyword switch
        {
            _ when !Assertions.Contains(keyword) => $"is not a keyword that the server enforces; those are {string.Join(", ", Assertions)}",
            _ when keyword != "$ref" && schema.TryGetProperty("$ref", out _) => "cannot stand beside $ref",
            _ when Bounds.Contains(keyword) && value.ValueKind != JsonValueKind.Number => "must be a number",
            "type"
                when (value.ValueKind == JsonValueKind.Array ? value.AsItems() : [value]).Any(type => !Types.Contains(type.AsString())) =>
                $"must be one of {string.Join(", ", Types)}, or a list of them",
            "enum" when !value.AsItems().Any() => "must be a list of values",
            "required" when value.ValueKind != JsonValueKind.Array || value.AsItems().Any(name => name.AsString() is null) =>
                "must be a list of names",
            "properties" or "$defs" when value.ValueKind != JsonValueKind.Object => "must be an object",
            "pattern" when !IsPattern(value.AsString()) => "must be a regular expression",
            "$ref" when !IsReference(root, schema) => "must refer to this schema (\"#\") or to one of its $defs (\"#/$defs/NAME\")",
            _ => null,
        };

    private static bool IsReference(JsonElement root, JsonElement schema) =>
        schema.At("$ref").AsString()?.Split('/') is ["#"] or ["#", "$defs", _]
        && JsonShape.Resolved(root, schema) is { ValueKind: JsonValueKind.Object } target
        && !target.TryGetProperty("$ref", out _);

    private static bool IsPattern(string? pattern)
    {
        try
        {
            _ = IsMatch("", pattern ?? "(");
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
