namespace Coordination.TestHost;

/// <summary>What the checked build would do with one step or compensation.</summary>
public sealed class CheckedStep
{
    internal CheckedStep(Guid runId, string stepId, string agentType, Prediction prediction) =>
        (RunId, StepId, AgentType, Prediction) = (runId, stepId, agentType, prediction);

    /// <summary>The step's run.</summary>
    public Guid RunId { get; }

    /// <summary>The step's id in the plan; empty if the whole run could not be exported.</summary>
    public string StepId { get; }

    /// <summary>The agent type that executes it; empty if the whole run could not be exported.</summary>
    public string AgentType { get; }

    /// <summary>Whether this is the step's compensation, which runs only if the run fails.</summary>
    public bool IsCompensation { get; internal init; }

    /// <summary>What a worker would do.</summary>
    public StepOutcome Outcome => Prediction.Outcome;

    /// <summary>The first difference, or why the step was not checked; empty if there is nothing to report.</summary>
    public string Detail => Prediction.Detail;

    /// <summary>For <see cref="StepOutcome.AsksModelAgain"/>, what the discarded answers cost in US dollars; null if none has a price.</summary>
    public decimal? CostUsd => Prediction.CostUsd;

    internal Prediction Prediction { get; }

    /// <summary>Names the step, its outcome and its detail.</summary>
    public override string ToString() =>
        $"Run {RunId}"
        + (StepId.Length == 0 ? "" : $", {(IsCompensation ? "compensation of " : "")}step '{StepId}' ({AgentType})")
        + $": {Outcome}"
        + (Detail.Length == 0 ? "" : $": {Detail}");
}
