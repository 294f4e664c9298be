using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Gateway;

namespace Coordination.Host.Exports;

/// <summary>Reads the formats and limits of strings, numbers and lists. Pure.</summary>
internal static partial class SchemaLimits
{
    private const double MaxSafeInteger = 9_007_199_254_740_991;
    private static readonly string[] OfNumbers = ["minimum", "exclusiveMinimum", "maximum", "exclusiveMaximum"];

    /// <summary>Whether JavaScript holds an integer exactly.</summary>
    public static bool IsSafe(double number) => Math.Abs(number) <= MaxSafeInteger;

    public static ScalarKind KindOf(string type, JsonElement schema) =>
        (type, schema.TextOrNull("format")) switch
        {
            ("string", "uuid") => ScalarKind.Uuid,
            ("string", "date") => ScalarKind.Date,
            ("string", DotNetSchema.OffsetTime) => ScalarKind.OffsetTime,
            ("string", "date-time") => RequiresUtc(schema) ? ScalarKind.UtcTime : ScalarKind.Time,
            ("string", _) => ScalarKind.Text,
            ("number", "decimal") => ScalarKind.Decimal,
            ("number", _) => ScalarKind.Number,
            (_, "int32") => ScalarKind.Int32,
            (_, var format) => Bounds(schema) is var bounds && bounds.All(IsSafe) && (format != "int64" || bounds.Count > 1)
                ? ScalarKind.Integer
                : ScalarKind.Int64,
        };

    /// <summary>Adds the schema's limits to its shape, and reports one that it leaves out.</summary>
    public static Shape Apply(Shape shape, JsonElement schema, Action<string> lose)
    {
        string[] keywords = shape switch
        {
            Scalar { Kind: ScalarKind.Text } => ["minLength", "maxLength"],
            Scalar { IsInteger: true } or Scalar { Kind: ScalarKind.Number or ScalarKind.Decimal } => OfNumbers,
            ListOf => ["minItems", "maxItems"],
            _ => [],
        };
        // Zod gives every integer the limits of JavaScript, and .NET's ranges often end at the limit of their type.
        var limits = keywords
            .Select(keyword => (Keyword: keyword, Value: schema.Value(keyword)))
            .Where(limit => limit.Value.ValueKind == JsonValueKind.Number && Math.Abs(limit.Value.GetDouble()) < MaxSafeInteger)
            .ToList();
        if (shape is Scalar { Kind: ScalarKind.Text } && schema.TextOrNull("pattern") is { } pattern)
        {
            if (Dialect().IsMatch(pattern))
                lose("has a pattern that the languages read differently");
            else
                limits.Add(("pattern", schema.Value("pattern")));
        }
        return limits.Count == 0 ? shape : new Limited(shape, limits);
    }

    private static List<double> Bounds(JsonElement schema) =>
        [.. OfNumbers.Select(one => schema.Value(one)).Where(one => one.ValueKind == JsonValueKind.Number).Select(one => one.GetDouble())];

    /// <summary>Zod's pattern names the signs of an offset if it allows one.</summary>
    private static bool RequiresUtc(JsonElement schema) =>
        schema.TextOrNull("pattern") is { } pattern && !pattern.Contains("[+-]", StringComparison.Ordinal);

    /// <summary>Finds named groups, flags, look-behinds, and the escapes and classes that only some engines have.</summary>
    [GeneratedRegex(@"\(\?[^:=!]|\\[ACEGHKNPQRUXZcehkpz]|\\[ux]\{|\[\[:|\[\^\]", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Dialect();
}
