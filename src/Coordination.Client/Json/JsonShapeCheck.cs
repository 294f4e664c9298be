using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using static Coordination.Client.JsonShape;

namespace Coordination.Client;

/// <summary>One walk of <see cref="JsonShape.Problems"/> through a value. Where the agents' serializer accepts more than its schema says, so does this.</summary>
/// <param name="root">The schema.</param>
/// <param name="allowUnknownMembers">As for <see cref="JsonShape.Problems"/>.</param>
/// <param name="constraint">Returns a further problem of a value under its schema, or null. With it, a value that is too large to check is refused.</param>
internal sealed class JsonShapeCheck(JsonElement root, bool allowUnknownMembers, Func<JsonElement, JsonElement, string?>? constraint = null)
{
    private const int MaxDepth = 20;
    private const int MaxProblems = 50;
    private static readonly string[] KnownTypes = ["object", "array", "string", "integer", "number", "boolean", "null"];

    private readonly List<ShapeProblem> problems = [];

    /// <summary>Bytes of subschemas that may still be visited. A large schema applied to a long list must not stall a host; the rest passes unchecked.</summary>
    private long budget = 20_000_000;

    /// <summary>Whether the schema is a model's response format. Unions are then checked, and what is too large to check passes.</summary>
    public bool IsResponseFormat { get; init; }

    public IReadOnlyList<ShapeProblem> Run(JsonElement value, string path)
    {
        Check(root, value, path, depth: 0, isProperty: false);
        return [.. problems.Take(MaxProblems)];
    }

    private void Check(JsonElement schema, JsonElement value, string path, int depth, bool isProperty)
    {
        if (constraint is not null && !IsResponseFormat && problems.Count == 0 && (depth > MaxDepth || budget <= 0))
            problems.Add(new(path, "It is too large or too deeply nested to be validated."));
        if (depth > MaxDepth || budget <= 0 || problems.Count >= MaxProblems)
            return;
        if (schema.ValueKind == JsonValueKind.False)
            problems.Add(new(path, "No value is allowed here."));
        schema = Resolved(root, schema);
        if (schema.ValueKind != JsonValueKind.Object)
            return;
        budget -= JsonMarshal.GetRawUtf8Value(schema).Length;

        var (types, kind) = (Types(schema), Kind(value));
        // A property may have its own enum converter, which reads numbers too. Its schema looks the same.
        var mayBeEnumNumber = isProperty && types.Count == 0 && IsWholeNumber(value);
        if (Listed(Keyword(schema, "enum")) is { Length: > 0 } words && !mayBeEnumNumber && !IsAmong(words, value))
        {
            problems.Add(new(path, $"It must be one of {string.Join(", ", words.Take(50).Select(one => one.GetRawText()))}."));
        }
        else if (types.Count > 0 && types.All(type => KnownTypes.Contains(type) && type != kind && (type, kind) != ("number", "integer")))
        {
            var expected = types.Distinct().Where(type => type != "null" || types.Count == 1).Select(Named);
            problems.Add(new(path, $"It must be {string.Join(" or ", expected)}; you gave {Named(kind)}."));
        }
        else if (constraint?.Invoke(schema, value) is { } violation)
        {
            problems.Add(new(path, violation));
        }
        else if (IsResponseFormat && schema.At("anyOf").AsItems().Concat(schema.At("oneOf").AsItems()).ToList() is [_, ..] alternatives)
        {
            CheckUnion(alternatives, value, path, depth);
        }
        // Beside anyOf .NET requires a type discriminator, even where the base type is read without one.
        else if (value.ValueKind == JsonValueKind.Object && !schema.TryGetProperty("anyOf", out _))
        {
            CheckMembers(schema, value, path, depth);
        }
        else if (value.ValueKind == JsonValueKind.Array && schema.TryGetProperty("items", out var items))
        {
            foreach (var (index, item) in value.EnumerateArray().Index().Skip(Listed(Keyword(schema, "prefixItems")).Length))
                Check(items, item, $"{path}[{index}]", depth + 1, isProperty: false);
        }
    }

    /// <summary>Reports the problems of all alternatives, unless one fits.</summary>
    private void CheckUnion(List<JsonElement> alternatives, JsonElement value, string path, int depth)
    {
        var (before, found) = (problems.Count, new List<ShapeProblem>());
        foreach (var alternative in alternatives)
        {
            Check(alternative, value, path, depth + 1, isProperty: false);
            if (problems.Count == before)
                return;
            found.Add(problems[before]);
            problems.RemoveRange(before, problems.Count - before);
        }
        problems.Add(
            new(
                path,
                Text.Bounded(string.Join(" Or ", found.Select(one => one.Path == path ? one.Message : $"{one.Path}: {one.Message}")), 400)
            )
        );
    }

    private void CheckMembers(JsonElement schema, JsonElement value, string path, int depth)
    {
        var given = value.EnumerateObject().Select(member => member.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var name in Listed(Keyword(schema, "required")).Where(name => name.ValueKind == JsonValueKind.String))
        {
            if (!given.Contains(name.GetString()!))
                problems.Add(new($"{path}.{name}", $"'{name}' is missing."));
        }

        var known = Keyword(schema, "properties");
        // Patterns are not evaluated, so beside them no member is known to be additional.
        var others = schema.TryGetProperty("patternProperties", out _) ? default : Keyword(schema, "additionalProperties");
        foreach (var member in value.EnumerateObject())
        {
            if (known.ValueKind == JsonValueKind.Object && known.TryGetProperty(member.Name, out var inner))
                Check(inner, member.Value, $"{path}.{member.Name}", depth + 1, isProperty: true);
            else if (others.ValueKind != JsonValueKind.False)
                Check(others, member.Value, $"{path}.{member.Name}", depth + 1, isProperty: false);
            else if (!allowUnknownMembers)
                problems.Add(new($"{path}.{member.Name}", $"'{member.Name}' is not known here{Known(known)}."));
        }
    }

    private static JsonElement Keyword(JsonElement schema, string name) => schema.TryGetProperty(name, out var value) ? value : default;

    /// <summary>.NET reads an enum name in any case, as it was before the naming policy, with blanks around it, and in a comma-separated list.</summary>
    private static bool IsAmong(JsonElement[] words, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.String)
            return words.Any(word => JsonElement.DeepEquals(word, value));
        var names = words
            .Where(word => word.ValueKind == JsonValueKind.String)
            .Select(word => Bare(word.GetString()!))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var text = Bare(value.GetString()!);
        return names.Contains(text)
            || (
                text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } parts
                && parts.All(names.Contains)
            );

        static string Bare(string name) => name.Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal);
    }

    private static bool IsWholeNumber(JsonElement value) =>
        value.ValueKind is JsonValueKind.Number or JsonValueKind.String
        && Int128.TryParse(value.ToString(), NumberStyles.Integer, CultureInfo.InvariantCulture, out _);

    private static string Kind(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => "object",
            JsonValueKind.Array => "array",
            JsonValueKind.String => "string",
            // What is too large for a decimal may be an Int128.
            JsonValueKind.Number => !value.TryGetDecimal(out var number) || decimal.IsInteger(number) ? "integer" : "number",
            JsonValueKind.True or JsonValueKind.False => "boolean",
            _ => "null",
        };

    private static string Named(string type) =>
        type switch
        {
            "object" => "an object",
            "array" => "a list",
            "string" => "a string",
            "integer" => "a whole number",
            "number" => "a number",
            "boolean" => "true or false",
            _ => "nothing (null)",
        };

    private static string Known(JsonElement members) =>
        members.ValueKind == JsonValueKind.Object
            ? $"; the known members are {string.Join(", ", members.EnumerateObject().Take(20).Select(member => member.Name))}"
            : "";
}
