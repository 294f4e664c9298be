using System.ComponentModel;
using System.Globalization;
using System.Text.Json.Serialization;
using Coordination.Sagas.Runs;

namespace Coordination.Monitor;

/// <summary>Two runs side by side.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunComparison(
    RunSummary A,
    RunSummary B,
    FirstDifference? First,
    IReadOnlyList<StepDifference> Steps,
    IReadOnlyList<FieldDifference> Fields
);

/// <summary>Where the two first went different ways.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FirstDifference(int? SeqA, int? SeqB, string? StepId, string What);

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StepDifference(string StepId, bool InA, bool InB, bool Same, IReadOnlyList<FieldDifference> Fields)
{
    /// <summary>The differences in its input, calls, output and tokens, if it has begun in both runs.</summary>
    [JsonInclude]
    internal IReadOnlyList<ValueDifference>? Values { get; init; }

    /// <summary>Whether <see cref="Values"/> lists only some of the differences.</summary>
    public bool? More { get; init; }

    /// <summary>Whether some values were too large to compare.</summary>
    public bool? Partial { get; init; }
}

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FieldDifference(string Field, string? A, string? B);

/// <summary>
/// Compares two runs (TRC-09), step by step by id: steps that run side by side may interleave in any way, so entries are compared within a step and never across. Pure.
/// </summary>
internal static class RunCompare
{
    public static RunComparison Of(
        RunSummary a,
        RunFile fileA,
        RunSummary b,
        RunFile fileB,
        IReadOnlyDictionary<string, StepValueDifferences>? values = null
    )
    {
        var stepsA = Steps(fileA);
        var stepsB = Steps(fileB);
        var ids = fileA.Plan.Concat(fileB.Plan).Select(step => step.StepId).Distinct(StringComparer.Ordinal).ToList();
        var reused = fileA.ReusedSteps.Concat(fileB.ReusedSteps).ToHashSet(StringComparer.Ordinal);
        List<StepDifference> steps =
        [
            .. ids.Select(id =>
                Compare(id, stepsA.GetValueOrDefault(id), stepsB.GetValueOrDefault(id), values?.GetValueOrDefault(id), reused.Contains(id))
            ),
        ];
        return new RunComparison(a, b, First(steps, fileA, fileB, reused), steps, Differences(Run(a), Run(b)));
    }

    private static StepDifference Compare(
        string id,
        (PlanStepRow Plan, StepRow? Row)? a,
        (PlanStepRow Plan, StepRow? Row)? b,
        StepValueDifferences? values,
        bool isReused
    )
    {
        var fields = Differences(a is { } left ? Step(left.Plan, left.Row) : [], b is { } right ? Step(right.Plan, right.Row) : []);
        fields.RemoveAll(field => isReused && field.Field is "attempt" or "reason" or "detail");
        var hasSameValues = values is null || (!values.IsPartial && values.Listed.All(value => value.Incidental));
        return new StepDifference(
            id,
            a is not null,
            b is not null,
            fields.Count == 0 && hasSameValues && a is not null && b is not null,
            fields
        )
        {
            Values = values?.Listed ?? [],
            More = values?.HasMore ?? false,
            Partial = values?.IsPartial ?? false,
        };
    }

    // The earliest place, in the order of the first run (of the second where the first has nothing there).
    private static FirstDifference? First(IReadOnlyList<StepDifference> steps, RunFile a, RunFile b, HashSet<string> reused)
    {
        var entriesA = a.History.Where(Counts).ToLookup(entry => entry.StepId ?? "", StringComparer.Ordinal);
        var entriesB = b.History.Where(Counts).ToLookup(entry => entry.StepId ?? "", StringComparer.Ordinal);
        return steps
            .Select(step => step.StepId)
            .Where(id => !reused.Contains(id))
            .Prepend("")
            .Select(id => First(id, [.. entriesA[id]], [.. entriesB[id]]))
            .Concat(steps.Select(step => FirstValue(step, entriesA[step.StepId], entriesB[step.StepId])))
            .OfType<FirstDifference>()
            .OrderBy(difference => Math.Min(difference.SeqA ?? int.MaxValue, difference.SeqB ?? int.MaxValue))
            .FirstOrDefault();

        // Whether a step is suspended depends on timing, and the run's own fields tell who submitted it.
        static bool Counts(RunEvent entry) =>
            entry.Event is not (HistoryEvents.StepSuspended or HistoryEvents.StepResumed or HistoryEvents.Accepted or HistoryEvents.Joined);
    }

    /// <summary>Dates a different input to the step's start and anything else to its end, so that a cause precedes the inputs that it changes.</summary>
    private static FirstDifference? FirstValue(StepDifference step, IEnumerable<RunEvent> a, IEnumerable<RunEvent> b)
    {
        var parts = step.Values!.Where(value => !value.Incidental).Select(value => value.Part).Distinct(StringComparer.Ordinal).ToList();
        return parts.Count == 0
            ? null
            : new FirstDifference(Seq(a), Seq(b), step.StepId, $"different {string.Join(", ", parts.Select(Name))}");

        int? Seq(IEnumerable<RunEvent> entries) =>
            (
                parts.Contains(ValueComparison.Input)
                    ? entries.FirstOrDefault()
                    : entries.FirstOrDefault(entry => entry.Event is HistoryEvents.StepCompleted or HistoryEvents.StepFailed)
                        ?? entries.LastOrDefault()
            )?.Seq;

        static string Name(string part) => part == "toolCalls" ? "tool calls" : part;
    }

    private static FirstDifference? First(string id, IReadOnlyList<RunEvent> a, IReadOnlyList<RunEvent> b)
    {
        for (var i = 0; i < Math.Max(a.Count, b.Count); i++)
        {
            var (left, right) = (a.ElementAtOrDefault(i), b.ElementAtOrDefault(i));
            if (left is not null && right is not null && Said(left) == Said(right))
                continue;
            var step = id.Length == 0 ? null : id;
            return new FirstDifference(left?.Seq, right?.Seq, step, $"{Words(left)} in the first, {Words(right)} in the second");
        }
        return null;
    }

    // Ids and waiting times differ between any two runs and say nothing.
    private static string Said(RunEvent entry) =>
        $"{entry.Event}|{entry.Attempt}|"
        + string.Join(
            '|',
            entry
                .Detail.Where(detail =>
                    detail.Key
                        is not (
                            "incident"
                            or "delayMs"
                            or "ballot"
                            or "waitedMs"
                            or "workedMs"
                            or "lockWaitMs"
                            or "heldMs"
                            or "version"
                            or "records"
                            or "run"
                        )
                )
                .OrderBy(detail => detail.Key, StringComparer.Ordinal)
                .Select(detail => $"{detail.Key}={detail.Value}")
        );

    private static string Words(RunEvent? entry)
    {
        if (entry is null)
            return "nothing more";
        var attempt = entry.Attempt is > 1 ? $" (attempt {entry.Attempt})" : "";
        var why =
            entry.Detail.GetValueOrDefault("reason")
            ?? entry.Detail.GetValueOrDefault("option")
            ?? entry.Detail.GetValueOrDefault("status");
        return why is null ? entry.Event + attempt : $"{entry.Event}{attempt}: {why}";
    }

    private static Dictionary<string, (PlanStepRow Plan, StepRow? Row)?> Steps(RunFile file)
    {
        var rows = file.Steps.ToDictionary(step => step.StepId, StringComparer.Ordinal);
        // Nullable, so that a step the other run does not have is missing instead of empty.
        return file.Plan.ToDictionary(
            step => step.StepId,
            step => ((PlanStepRow, StepRow?)?)(step, rows.GetValueOrDefault(step.StepId)),
            StringComparer.Ordinal
        );
    }

    private static IReadOnlyList<(string, string?)> Step(PlanStepRow plan, StepRow? row) =>
        [
            ("agentType", plan.AgentType),
            ("dependsOn", string.Join(", ", plan.DependsOn)),
            ("pivot", Yes(plan.Pivot)),
            ("optional", Yes(plan.Optional)),
            ("undoneBy", plan.UndoneBy),
            ("policy", plan.Policy),
            ("status", row?.Status),
            ("attempt", row?.Attempt.ToString(CultureInfo.InvariantCulture)),
            ("reason", row?.Reason),
            ("detail", row?.Detail),
            ("inDoubt", Yes(row?.InDoubt is true)),
        ];

    private static IReadOnlyList<(string, string?)> Run(RunSummary run) =>
        [
            ("name", run.Name),
            ("tenant", run.Tenant),
            ("requester", run.Requester),
            ("businessScope", run.BusinessScope),
            ("status", run.Status),
            ("reason", run.Reason),
            ("failedStep", run.FailedStep),
            ("failedDetail", run.FailedDetail),
            ("steps", $"{run.StepsDone} of {run.Steps}"),
            ("retries", run.Retries.ToString(CultureInfo.InvariantCulture)),
            ("agents", string.Join(", ", run.Agents.Order(StringComparer.Ordinal))),
            ("tokens", run.Tokens.ToString(CultureInfo.InvariantCulture)),
            ("costMicroUsd", run.CostMicroUsd.ToString(CultureInfo.InvariantCulture)),
            ("ownCost", (run.OwnCost ?? Workers.Spend.None).ToString()),
            ("totalCost", (run.TotalCost ?? Workers.Spend.None).ToString()),
            (
                "durationMs",
                run.EndedAt is { } ended ? ((long)(ended - run.StartedAt).TotalMilliseconds).ToString(CultureInfo.InvariantCulture) : null
            ),
        ];

    private static List<FieldDifference> Differences(
        IReadOnlyList<(string Field, string? Value)> a,
        IReadOnlyList<(string Field, string? Value)> b
    )
    {
        var names = a.Concat(b).Select(field => field.Field).Distinct(StringComparer.Ordinal);
        string? In(IReadOnlyList<(string Field, string? Value)> fields, string name) =>
            fields.FirstOrDefault(field => field.Field == name).Value;
        return [.. names.Select(name => new FieldDifference(name, In(a, name), In(b, name))).Where(field => field.A != field.B)];
    }

    private static string Yes(bool value) => value ? "yes" : "no";
}
