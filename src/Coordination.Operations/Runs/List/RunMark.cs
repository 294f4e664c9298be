using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>A sign of trouble that caused no failure.</summary>
/// <param name="Kind"><c>truncated</c>, <c>empty</c>, <c>diverged</c>, <c>warning</c>, <c>contained</c>, <c>tokens</c>, <c>slow</c> or <c>steps</c>.</param>
/// <param name="StepId">Null if it concerns the whole run.</param>
/// <param name="Reason">A sentence for people. It contains no payload.</param>
internal sealed record RunMark(string Kind, string? StepId, string Reason);

/// <summary>The kinds of <see cref="RunMark"/>, and the marks of one run as the list stores them.</summary>
internal static class RunMarks
{
    public const string Truncated = "truncated";
    public const string Empty = "empty";
    public const string Diverged = "diverged";
    public const string Warning = "warning";
    public const string Contained = "contained";
    public const string Tokens = "tokens";
    public const string Slow = "slow";
    public const string Steps = "steps";

    /// <summary>The search term of every marked run.</summary>
    public const string Any = "any";

    private const int MaxPerKind = 5;

    public static IReadOnlyList<string> Kinds { get; } = [Truncated, Empty, Diverged, Warning, Contained, Tokens, Slow, Steps];

    /// <summary>Removes duplicates and keeps the first few of each kind. Returns null if there are none.</summary>
    public static IReadOnlyList<RunMark>? Bounded(IEnumerable<RunMark> marks) =>
        marks
            .DistinctBy(mark => (mark.Kind, mark.StepId))
            .GroupBy(mark => mark.Kind, StringComparer.Ordinal)
            .SelectMany(kind => kind.Take(MaxPerKind))
            .ToList()
            is { Count: > 0 } kept
            ? kept
            : null;

    public static string? ToJson(IReadOnlyList<RunMark>? marks) =>
        marks is null ? null : JsonSerializer.Serialize(marks, MonitorJson.Options);

    public static IReadOnlyList<RunMark>? Parse(string? json) =>
        json is null ? null : JsonSerializer.Deserialize<List<RunMark>>(json, MonitorJson.Options);
}
