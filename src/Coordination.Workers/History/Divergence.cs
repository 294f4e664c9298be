using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>A difference between a recorded step and its replay, in words. Pure.</summary>
/// <param name="Call">The tool, child run or question.</param>
/// <param name="Summary">A sentence.</param>
/// <param name="Recorded">What the recording has.</param>
/// <param name="Actual">What today's code did.</param>
internal sealed record Divergence(string Call, string Summary, string Recorded, string Actual)
{
    public const string Nothing = "(nothing)";

    private const string OtherLineEnds =
        " The texts differ only in their line ends. A string literal has those of its source file, so check the sources out with the same ones everywhere.";

    private const int Context = 60;
    private const int MaxShown = 400;

    public string? Path { get; init; }
    public string? Hint { get; init; }

    /// <summary>Whether an effect differs only in its idempotency key.</summary>
    public bool HasOtherKey { get; init; }

    public static Divergence Between(string call, string what, JsonNode? recorded, JsonNode? actual)
    {
        var (path, left, right) = First("", recorded, actual) ?? ("", Json(recorded), Json(actual));
        var from = left.AsSpan().CommonPrefixLength(right) - Context is > 0 and var start ? start : 0;
        // A stored prompt has its less common options in the member "further".
        path = (
            path.StartsWith(".further", StringComparison.Ordinal) && call == JournalKind.ModelTool
                ? "options" + path[".further".Length..]
                : path
        ).TrimStart('.');
        var cause = left != right && WithLf(left) == WithLf(right) ? OtherLineEnds : "";
        return new(call, (path.Length == 0 ? $"{what}." : $"{what}, first at {path}.") + cause, Excerpt(left, from), Excerpt(right, from))
        {
            Path = path.Length == 0 ? null : path,
        };

        static string WithLf(string json) => json.Replace(@"\r\n", @"\n", StringComparison.Ordinal);
    }

    public static string Excerpt(string text, int from = 0) =>
        (from > 0 ? "…" : "") + (text.Length - from > MaxShown ? text[from..(from + MaxShown)] + "…" : text[from..]);

    private static (string Path, string Recorded, string Actual)? First(string path, JsonNode? recorded, JsonNode? actual)
    {
        (string, string, string)? Member(string at, bool isLeft, bool isRight, Func<JsonNode?> left, Func<JsonNode?> right) =>
            isLeft && isRight ? First(at, left(), right()) : (at, isLeft ? Json(left()) : Nothing, isRight ? Json(right()) : Nothing);

        return (recorded, actual) switch
        {
            (JsonObject left, JsonObject right) => left.Select(member => member.Key)
                .Union(right.Select(member => member.Key))
                .Select(name =>
                    Member($"{path}.{name}", left.ContainsKey(name), right.ContainsKey(name), () => left[name], () => right[name])
                )
                .FirstOrDefault(found => found is not null),
            (JsonArray left, JsonArray right) => Enumerable
                .Range(0, Math.Max(left.Count, right.Count))
                .Select(i => Member($"{path}[{i}]", i < left.Count, i < right.Count, () => left[i], () => right[i]))
                .FirstOrDefault(found => found is not null),
            _ => JsonNode.DeepEquals(recorded, actual) ? null : (path, Json(recorded), Json(actual)),
        };
    }

    public static JsonNode? NodeOf(JsonElement? json) =>
        json is { } value ? JsonNode.Parse(value.GetRawText(), documentOptions: new JsonDocumentOptions { MaxDepth = 100 }) : null;

    public static string Json(JsonNode? value) =>
        value is null ? "null" : Encoding.UTF8.GetString(PlainJson.Text(writer => value.WriteTo(writer)));
}
