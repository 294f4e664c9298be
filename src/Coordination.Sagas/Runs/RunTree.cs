using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Whether a run may begin below another one.</summary>
internal static class RunTree
{
    /// <summary>Why it may not; null when it may.</summary>
    public static Problem? Refusal(SubmitRun submission, ParentRun parent, CallBound bound)
    {
        var asked = submission.Parent!;
        if (parent is { IsAtWork: false, Status: RunStatus.Cancelling or RunStatus.Cancelled })
            return Because(ReasonCode.Cancelled, $"run {asked.RunId} was cancelled, so no run can start below it");
        if (parent.Descendants >= RunLimits.MostDescendants)
            return Because(
                ReasonCode.DepthExceeded,
                $"there are already {RunLimits.MostDescendants:N0} runs below run {parent.Root}. Submit independent work with Detached"
            );
        if (asked.Call is not { } call)
            return null;
        if (!parent.IsAtWork)
            return Because(ReasonCode.StaleGeneration, $"step '{asked.StepId}' of run {asked.RunId} is no longer waiting for '{call}'");
        if (parent.MayCallMore)
            return null;
        return parent.Depth >= bound.Depth
                ? Because(
                    ReasonCode.DepthExceeded,
                    $"'{call}' would be {parent.Depth + 1} levels below run {parent.Root}, and the limit is {bound.Depth}"
                )
            : parent.Descendants >= bound.Runs
                ? Because(
                    ReasonCode.DepthExceeded,
                    $"there are {parent.Descendants} runs below run {parent.Root}, and the limit is {bound.Runs}"
                )
            : null;
    }

    private static Problem Because(string code, string message) =>
        new()
        {
            Code = code,
            Path = "parent",
            Message = message,
        };
}

/// <summary>How far the steps of a tree may call runs before a person is asked.</summary>
/// <param name="Depth">Levels below the first run.</param>
/// <param name="Runs">Runs below it.</param>
internal sealed record CallBound(int Depth, int Runs)
{
    /// <summary>As the host has it for every tree.</summary>
    public static CallBound Of(RunLimits limits) => new(limits.MaxDepth, limits.MaxDescendants);

    public bool IsReachedBy(ParentRun parent) => parent.Depth >= Depth || parent.Descendants >= Runs;

    /// <summary>The larger of both, as far as the host lets itself be told.</summary>
    public CallBound Or(CallLimits? said, RunLimits limits) =>
        new(
            Math.Max(Depth, Math.Min(said?.Depth ?? 0, limits.DepthCeiling)),
            Math.Max(Runs, Math.Min(said?.Runs ?? 0, limits.DescendantsCeiling))
        );
}

/// <summary>What a child has to know of the run that asks for it, read while nobody can change it.</summary>
internal sealed record ParentRun
{
    public required RunStatus Status { get; init; }
    public required DateTimeOffset DeadlineAt { get; init; }

    /// <summary>The run at the top of the tree.</summary>
    public required Guid Root { get; init; }

    /// <summary>Its levels below that run.</summary>
    public required int Depth { get; init; }

    /// <summary>Runs below the root.</summary>
    public required int Descendants { get; init; }

    /// <summary>The step that asks is being carried out, or undone, or will be again: when it fails or puts a question in the middle of its calls, they are still wanted.</summary>
    public required bool IsAtWork { get; init; }

    /// <summary>A person has allowed the step more runs than are usual.</summary>
    public required bool MayCallMore { get; init; }

    /// <summary>Who carries out that step; null when there is no such step.</summary>
    public string? AgentType { get; init; }

    /// <summary>Teams that may see the run, and so what is below it.</summary>
    public string? WatchedBy { get; init; }

    /// <summary>What the parent's row says of the step that asks.</summary>
    public static (bool IsAtWork, bool MayCallMore, string? AgentType) Of(string stepId, RunStatus status, string steps, string? content)
    {
        var step = JsonSerializer.Deserialize(steps, RunJson.Default.ImmutableArrayStepState).FirstOrDefault(one => one.Id == stepId);
        var contents = content is null ? null : JsonSerializer.Deserialize(content, RunJson.Default.DictionaryStringStepContent);
        var answers = contents?.GetValueOrDefault(stepId)?.Answers ?? ImmutableSortedDictionary<string, JsonElement>.Empty;
        return (
            step is { Status: StepStatus.Compensating or StepStatus.CompensationWait }
                || (
                    step is { Status: StepStatus.Dispatched or StepStatus.RetryWait or StepStatus.InputWait } && status == RunStatus.Running
                ),
            answers.TryGetValue(InputRequired.MoreRunsQuestion, out var said) && said.ValueKind == JsonValueKind.True,
            step?.AgentType
        );
    }
}
