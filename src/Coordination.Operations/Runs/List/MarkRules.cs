using System.Text.Json;
using Coordination.Sagas.Runs;
using static System.FormattableString;

namespace Coordination.Operations;

/// <summary>What a step has used; without a step id, the whole run. Null is unknown or not applicable.</summary>
internal sealed record Usage(string? StepId, long? Tokens, long? WorkedMs, long? OutputBytes, long? Steps);

/// <summary>Decides which marks a run gets. Pure.</summary>
internal static class MarkRules
{
    /// <summary>Fewer values than this say nothing about what is usual.</summary>
    public const int MinSample = 10;

    private const int Factor = 10;
    private const long MinTokens = 5_000;
    private const long MinWorkedMs = 10_000;
    private const long MinSteps = 20;

    /// <summary>A larger output is not read to see whether it is blank.</summary>
    private const long MaxBlankBytes = 256;

    /// <summary>A sleep of up to this length keeps its slot, so the worker reports it as run time.</summary>
    private const long SleepInSlotMs = 1_000;

    /// <summary>Returns the marks that follow from a step's own journal.</summary>
    public static IEnumerable<RunMark> Of(StepActivity step)
    {
        var (truncated, empty, diverged) = step.Noted;
        if (truncated > 0)
            yield return new(RunMarks.Truncated, step.StepId, $"{Answers(truncated)} cut off by the token limit or a content filter.");
        if (empty > 0)
            yield return new(RunMarks.Empty, step.StepId, $"{Answers(empty)} empty.");
        if (diverged > 0)
        {
            yield return new(
                RunMarks.Diverged,
                step.StepId,
                "The step resumed with another prompt, and paid for a new answer instead of replaying the recorded one. A clock or a random value in the prompt is the usual cause."
            );
        }
        else if (step.Divergence is { } difference)
        {
            yield return new(RunMarks.Diverged, step.StepId, difference);
        }

        if (step.Warning is { } problem)
            yield return new(RunMarks.Warning, step.StepId, problem);
        if (step.StoppedCall is { } call)
            yield return new(RunMarks.Contained, step.StepId, call);

        string Answers(long count) => Invariant($"{count:N0} of {step.Answers:N0} model answers {(count == 1 ? "was" : "were")}");
    }

    /// <summary>Returns the usage of each step, followed by that of the run.</summary>
    public static IReadOnlyList<Usage> UsageOf(IReadOnlyList<SourceStep> steps, IEnumerable<StepActivity> activities)
    {
        var journal = activities.ToDictionary(step => step.StepId, StringComparer.Ordinal);
        List<Usage> used = [.. steps.Select(step => UsageOf(step, journal.GetValueOrDefault(step.Id)))];
        var tokens = used.Sum(step => step.Tokens);
        // Unlike long, double cannot overflow on the times that workers report.
        var worked = (long)used.Sum(step => (double)(step.WorkedMs ?? 0));
        return [.. used, new Usage(null, tokens > 0 ? tokens : null, worked, null, steps.Count)];
    }

    /// <summary>Whether any sample could lead to a mark.</summary>
    public static bool NeedsSample(Usage used) =>
        used is { Tokens: >= MinTokens } or { WorkedMs: >= MinWorkedMs } or { Steps: >= MinSteps } or { OutputBytes: <= MaxBlankBytes };

    /// <summary>Marks what is far above the sample. The whole run gets a mark only if no step explains it.</summary>
    public static IReadOnlyList<RunMark> Outliers(IReadOnlyList<Usage> run, ILookup<string?, Usage> sample)
    {
        var marks = new List<RunMark>();
        foreach (var used in run)
        {
            Check(RunMarks.Tokens, one => one.Tokens, MinTokens, (value, usual) => $"It used {value:N0} tokens; {usual:N0} are usual.");
            Check(
                RunMarks.Slow,
                one => one.WorkedMs,
                MinWorkedMs,
                (value, usual) => $"Its run time was {value / 1_000.0:N1} s; {usual / 1_000.0:#,0.0##} s is usual."
            );
            Check(RunMarks.Steps, one => one.Steps, MinSteps, (value, usual) => $"It has {value:N0} steps; {usual:N0} are usual.");

            void Check(string kind, Func<Usage, long?> measure, long floor, Func<long, long, FormattableString> reason)
            {
                if (measure(used) is not { } value || value < floor || (used.StepId is null && marks.Exists(mark => mark.Kind == kind)))
                    return;
                if (Sorted(sample[used.StepId], measure) is not { Count: >= MinSample } values)
                    return;
                // The second condition spares a step that often takes a much longer path, as on a cache miss.
                var median = values[values.Count / 2];
                if (value / Factor >= median && value / 2 >= values[^(1 + (values.Count / 10))])
                    marks.Add(new RunMark(kind, used.StepId, Invariant(reason(value, median))));
            }
        }
        return marks;
    }

    /// <summary>Whether an output is worth reading: it is tiny, and nine in ten outputs of this step are larger.</summary>
    public static bool MayBeBlank(Usage used, ILookup<string?, Usage> sample) =>
        used.OutputBytes <= MaxBlankBytes
        && Sorted(sample[used.StepId], one => one.OutputBytes) is { Count: >= MinSample } sizes
        && used.OutputBytes < sizes[sizes.Count / 10];

    /// <summary>Whether a value contains no text, number or Boolean.</summary>
    public static bool IsBlank(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().All(member => IsBlank(member.Value)),
            JsonValueKind.Array => value.EnumerateArray().All(IsBlank),
            JsonValueKind.String => string.IsNullOrWhiteSpace(JsonText.Of(value)),
            _ => value.ValueKind == JsonValueKind.Null,
        };

    public static RunMark BlankOutput(string stepId) =>
        new(RunMarks.Empty, stepId, "Its output is empty, although it usually has content.");

    private static Usage UsageOf(SourceStep step, StepActivity? journal) =>
        new(
            step.Id,
            journal?.InputTokens + journal?.OutputTokens is > 0 and var tokens ? tokens : null,
            step.WorkedMs is { } worked ? Math.Max(0, worked - ((journal?.Sleeps ?? 0) * SleepInSlotMs)) : null,
            step is { Status: StepStatusNames.Done, StoredBytes: > 0 } ? step.StoredBytes : null,
            null
        );

    private static List<long> Sorted(IEnumerable<Usage> sample, Func<Usage, long?> measure) =>
        [.. sample.Select(measure).OfType<long>().Order()];
}
