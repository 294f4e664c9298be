using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>What a step has done across its suspensions, to compare one execution with it.</summary>
/// <param name="executions">The execution that has completed the step, and then the earlier ones. They have the values of which the history has only hashes.</param>
/// <param name="records">The step's journal.</param>
/// <param name="result">What the step has returned.</param>
internal sealed class ResumedStep(EffectSession[] executions, IReadOnlyList<JournalRecord> records, StepResult result)
{
    public EffectSession Completed => executions[0];

    public IReadOnlyList<JournalRecord> Records => records;

    /// <summary>Names the two values in a message: that of the other execution, and that of this step.</summary>
    public (string Other, string Own) Labels { get; init; } = ("without the interruption:", "after the replay:");

    /// <summary>Describes the first difference; null if there is none.</summary>
    /// <param name="other">An execution that has ended against <see cref="Records"/>.</param>
    /// <param name="returned">Its result, if it has one.</param>
    /// <param name="error">What has ended it otherwise.</param>
    public string? DifferenceFrom(EffectSession other, StepResult? returned, Exception? error)
    {
        var own = other.Scheduler.Root.EndBeforeHold is { } end ? end.Value : error;
        var ending =
            own is null ? "(returns)"
            : own is SuspendSignal or InputRequiredException ? "(waits)"
            : $"(throws {own.GetType().Name}: {Divergence.Excerpt(own.Message)})";
        var difference =
            DifferenceOfCalls(other, HistoryChanges.Of(other, records), ending)
            ?? DifferenceOfDates(other)
            ?? (
                returned is null || error is not null
                    ? new("output", "Only one of them returns.", Divergence.Json(result.ToNode()["output"]), ending)
                    : result.DifferenceFrom(returned)
            );
        var width = Math.Max(Labels.Other.Length, Labels.Own.Length);
        return difference is null
            ? null
            : $"  {difference.Summary}\n  {Labels.Other.PadRight(width)} {difference.Actual}\n  {Labels.Own.PadRight(width)} {difference.Recorded}";
    }

    private static JsonNode? ContentOf(EffectSession execution, Request request) =>
        execution.Scheduler.History.Find(request.Number) is { Content: { } content } state && state.Request.Hash == request.Hash
            ? content()
            : null;

    /// <summary>Returns the read or prompt that the execution had requested when it was suspended, if the replay has made the missing one instead.</summary>
    private static Request? UnansweredInPlace(EffectSession execution, HistoryChanges changes) =>
        changes.Missing is [var missing, ..]
            ? execution
                .Scheduler.History.Named(missing.Kind, missing.Name)
                .FirstOrDefault(state => state is { Completion: null, Content: not null })
                ?.Request
            : null;

    private static string Shown(Request request, JsonNode? content) =>
        Nondeterminism.Describe(request with { Arguments = null })
        + (content is null || request.Kind == RequestKind.Model ? "" : $" {Divergence.Excerpt(Divergence.Json(content))}");

    /// <summary>A prompt with another date has matched. Two executions at the same time still agree on it, unless one has lost the date.</summary>
    private Divergence? DifferenceOfDates(EffectSession other) =>
        (
            from request in other.ChangedPrompts?.Kept ?? []
            where
                !other
                    .ChangedPrompts!.NewDatesOf(request.Number)
                    .SequenceEqual(Completed.ChangedPrompts!.NewDatesOf(request.Number), StringComparer.Ordinal)
            where request.Number > other.Scheduler.ContinuedAfter
            let recorded = ContentOf(Completed, request)
            where recorded is not null
            select Divergence.Between(
                JournalKind.ModelTool,
                $"Request {request.Number}, a model call, differs",
                recorded,
                ContentOf(other, request)
            )
        ).FirstOrDefault();

    private Divergence? DifferenceOfCalls(EffectSession other, HistoryChanges changes, string ending)
    {
        var replacement = changes.Replacement ?? UnansweredInPlace(other, changes);
        var added = replacement ?? (changes.Added is [var first, ..] ? first : null);
        var actual = added is null ? null : ContentOf(other, added);
        if (changes.Missing is not [var missing, ..])
        {
            return added is null ? null : new(added.Name, "They end differently.", "(returns)", Shown(added, actual));
        }

        var recorded = executions.Select(execution => ContentOf(execution, missing)).FirstOrDefault(content => content is not null);
        var call = $"Request {missing.Number}";
        return replacement is not null && recorded is not null && actual is not null && !JsonNode.DeepEquals(recorded, actual)
            ? Divergence.Between(
                missing.Kind == RequestKind.Model ? JournalKind.ModelTool : missing.Name,
                $"{call}, {Shown(missing, null)}, differs",
                recorded,
                actual
            )
            : new(missing.Name, $"{call} differs.", Shown(missing, recorded), added is null ? ending : Shown(added, actual));
    }
}
