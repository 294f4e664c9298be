using System.Globalization;
using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>A difference in what a step received, did or returned.</summary>
/// <param name="Part"><c>input</c>, <c>answers</c> (of people), <c>toolCalls</c> (that a model asked for), <c>effects</c>, <c>output</c> or <c>usage</c>.</param>
/// <param name="Path">The field within the part; empty for all of it. Null if the field and its values are withheld.</param>
/// <param name="A">The value in the first run, shortened to about 500 characters; null if it is absent.</param>
/// <param name="B">The value in the second run.</param>
/// <param name="Incidental">It does not make the step differ: a generated id or time, an ignored field, or token counts within 10 %.</param>
internal sealed record ValueDifference(string Part, string? Path, string? A, string? B, bool Incidental)
{
    /// <summary>Whether it is a difference in an effect other than a read.</summary>
    public bool? Write { get; init; }
}

/// <summary>Two values that correspond to each other; null is absent.</summary>
internal sealed record ValuePair(string Part, string Path, JsonElement? A, JsonElement? B, bool IsWrite = false);

/// <summary>The differences of one step. IsPartial: something was too large to compare. HasMore: not all differences are listed.</summary>
internal sealed record StepValueDifferences(IReadOnlyList<ValueDifference> Listed, bool IsPartial, bool HasMore);

/// <summary>Compares the values of a step in two runs. Pure.</summary>
internal static class ValueComparison
{
    public const string Input = "input";
    private const string Usage = "usage";
    private const int MaxPerPart = 20;
    private const int MaxIncidentalPerPart = 5;

    public static IEnumerable<ValuePair> Pairs(StepValues a, StepValues b, JsonComparer json)
    {
        var hasCalls = a.HasAllCalls && b.HasAllCalls;
        return
        [
            new(Input, "", a.Input, b.Input),
            new("answers", "", a.Answers, b.Answers),
            .. hasCalls ? Calls("toolCalls", a.ToolCalls, b.ToolCalls, json) : [],
            .. hasCalls ? Calls("effects", a.Effects, b.Effects, json) : [],
            new("output", "", a.Output, b.Output),
        ];
    }

    /// <param name="pairs">With their large values loaded.</param>
    /// <param name="json">Compares them.</param>
    /// <param name="withValues">False names only the parts that differ, because even the name of a field can be a payload.</param>
    public static (List<ValueDifference> Listed, bool HasMore) Differences(IEnumerable<ValuePair> pairs, JsonComparer json, bool withValues)
    {
        var (listed, hasMore) = (new List<ValueDifference>(), false);
        foreach (var part in pairs.GroupBy(pair => pair.Part, StringComparer.Ordinal))
        {
            // Writes come first, so that reads cannot push them beyond the limit.
            var all = part.OrderByDescending(pair => pair.IsWrite)
                .SelectMany(pair => json.Compare(pair.Path, pair.A, pair.B).Select(found => (Found: found, pair.IsWrite)));
            if (!withValues)
            {
                foreach (var (_, isWrite) in all.Where(difference => !difference.Found.IsIncidental).Take(1))
                    listed.Add(new ValueDifference(part.Key, null, null, null, Incidental: false) { Write = isWrite });
                continue;
            }
            var (counted, incidental) = (new List<(JsonDifference, bool)>(), new List<(JsonDifference, bool)>());
            foreach (var difference in all.TakeWhile(_ => counted.Count <= MaxPerPart))
            {
                if (!difference.Found.IsIncidental)
                    counted.Add(difference);
                else if (incidental.Count <= MaxIncidentalPerPart)
                    incidental.Add(difference);
            }
            hasMore |= counted.Count > MaxPerPart || incidental.Count > MaxIncidentalPerPart;
            foreach (var (difference, isWrite) in counted.Take(MaxPerPart).Concat(incidental.Take(MaxIncidentalPerPart)))
            {
                var (a, b) = JsonComparer.Show(difference.A, difference.B);
                listed.Add(new ValueDifference(part.Key, difference.Path, a, b, difference.IsIncidental) { Write = isWrite });
            }
        }
        return (listed, hasMore);
    }

    /// <summary>Compares the numbers of model calls and tokens, which every viewer may see.</summary>
    public static IEnumerable<ValueDifference> UsageOf(StepActivity a, StepActivity b) =>
        new (string Name, long A, long B, double Tolerance)[]
        {
            ("modelCalls", a.Answers, b.Answers, 0),
            ("inputTokens", a.InputTokens, b.InputTokens, 0.1),
            ("outputTokens", a.OutputTokens, b.OutputTokens, 0.1),
        }
            .Where(count => count.A != count.B)
            .Select(count => new ValueDifference(
                Usage,
                count.Name,
                count.A.ToString(CultureInfo.InvariantCulture),
                count.B.ToString(CultureInfo.InvariantCulture),
                Math.Abs(count.A - count.B) <= count.Tolerance * Math.Max(count.A, count.B)
            ));

    /// <summary>Pairs the calls of each tool: first those with equal arguments, because parallel calls have no fixed order, then the rest in order.</summary>
    private static IEnumerable<ValuePair> Calls(
        string part,
        IReadOnlyList<ComparedCall> a,
        IReadOnlyList<ComparedCall> b,
        JsonComparer json
    )
    {
        foreach (var tool in a.Concat(b).Select(call => call.Tool).Distinct(StringComparer.Ordinal))
        {
            var others = Hashed(b, tool, isOfA: false).ToList();
            var matched = Hashed(a, tool, isOfA: true)
                .Select(call => (A: call, B: Take(other => HaveEqualArguments(call, other))))
                .ToList();
            List<(ComparedCall? A, ComparedCall? B)> pairs = [.. matched.Select(pair => (pair.A, pair.B ?? Take(_ => true)))];
            pairs.AddRange(others.Select(other => ((ComparedCall?)null, (ComparedCall?)other)));
            var name = Text.Bounded(tool, 100);
            foreach (var (index, (left, right)) in pairs.Index())
            {
                var path = pairs.Count == 1 ? name : $"{name} #{index + 1}";
                foreach (var pair in Fields(part, path, left, right))
                    yield return pair with
                    {
                        IsWrite = left?.IsWrite is true || right?.IsWrite is true,
                    };
            }

            ComparedCall? Take(Predicate<ComparedCall> fits)
            {
                if (others.FindIndex(fits) is not (>= 0 and var at))
                    return null;
                var found = others[at];
                others.RemoveAt(at);
                return found;
            }
        }

        IEnumerable<ComparedCall> Hashed(IEnumerable<ComparedCall> calls, string tool, bool isOfA) =>
            calls
                .Where(call => call.Tool == tool)
                .Select(call => call with { HashCode = call.Arguments is { } arguments ? json.HashOf(arguments, isOfA) : null });

        bool HaveEqualArguments(ComparedCall left, ComparedCall right)
        {
            var (first, second) = Arguments(left, right);
            return (left.HashCode ?? right.HashCode) == (right.HashCode ?? left.HashCode) && json.AreEquivalent(first, second);
        }
    }

    private static IEnumerable<ValuePair> Fields(string part, string path, ComparedCall? a, ComparedCall? b)
    {
        if (a is null || b is null)
            return [new(part, path, Summary(a), Summary(b))];
        var (argumentsA, argumentsB) = Arguments(a, b);
        return
        [
            new(part, $"{path}.arguments", argumentsA, argumentsB),
            new(part, $"{path}.status", Json(a.Status), Json(b.Status)),
            new(part, $"{path}.result", a.Result, b.Result),
        ];

        static JsonElement? Summary(ComparedCall? call) => call is null ? null : call.Arguments ?? Json("called");
    }

    private static (JsonElement? A, JsonElement? B) Arguments(ComparedCall a, ComparedCall b) =>
        (a.Arguments is null || b.Arguments is null) && a.ArgumentsHash is { } hashA && b.ArgumentsHash is { } hashB
            ? (Json($"not stored, hash {hashA}"), Json($"not stored, hash {hashB}"))
            : (a.Arguments, b.Arguments);

    private static JsonElement? Json(string? text) => text is null ? null : JsonSerializer.SerializeToElement(text);
}
