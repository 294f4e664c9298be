namespace Coordination.TestHost;

/// <summary>What a worker would do with a step.</summary>
/// <param name="Outcome">The kind of result.</param>
/// <param name="Detail">The first difference, or why the step was not checked.</param>
internal sealed record Prediction(StepOutcome Outcome, string Detail = "")
{
    /// <summary>What the model answers cost that the step would not get again; null if none has a price.</summary>
    public decimal? CostUsd { get; init; }

    /// <summary>The changed argument of an effect, for example "would refund 49.90 instead of 499.00".</summary>
    public string? Change { get; init; }

    /// <summary>The tools whose functions the replay has skipped before its first difference.</summary>
    public IReadOnlyList<string> SkippedFunctions { get; init; } = [];

    /// <inheritdoc cref="PromptChange.Cause"/>
    public string? PromptCause { get; init; }

    public static string Describe(Divergence difference) =>
        $"{difference.Summary}\n  recorded: {difference.Recorded}\n  today:    {difference.Actual}"
        + (difference.Recorded == "(not kept)" ? $"\n  {difference.Hint}" : "");
}
