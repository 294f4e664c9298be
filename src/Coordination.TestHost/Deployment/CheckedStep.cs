namespace Coordination.TestHost;

/// <summary>What the checked build would do with one step, one compensation, or one voter of an open ballot.</summary>
public sealed class CheckedStep
{
    internal CheckedStep(Guid runId, string stepId, string agentType, Prediction prediction) =>
        (RunId, StepId, AgentType, Prediction) = (runId, stepId, agentType, prediction);

    /// <summary>The step's run; empty for a ballot that belongs to no run.</summary>
    public Guid RunId { get; }

    /// <summary>The step's id in the plan; empty if the whole run could not be exported, and for a ballot that belongs to no step.</summary>
    public string StepId { get; }

    /// <summary>The agent type that executes it, or the voter; empty if the whole run could not be exported.</summary>
    public string AgentType { get; }

    /// <summary>Whether this is the step's compensation, which runs only if the run fails.</summary>
    public bool IsCompensation { get; internal init; }

    /// <summary>The open ballot, if this is one of its voters.</summary>
    public Guid? BallotId { get; internal init; }

    /// <summary>What a worker would do.</summary>
    public StepOutcome Outcome => Prediction.Outcome;

    /// <summary>The first difference, or why the step was not checked; empty if there is nothing to report.</summary>
    public string Detail => Prediction.Detail;

    /// <summary>For <see cref="StepOutcome.AsksModelAgain"/>, what the discarded answers cost in US dollars; null if none has a price.</summary>
    public decimal? CostUsd => Prediction.CostUsd;

    internal Prediction Prediction { get; }

    private string Subject =>
        BallotId is not null ? $"Ballot {BallotId}, voter '{AgentType}'"
        : StepId.Length == 0 ? $"Run {RunId}"
        : $"Run {RunId}, {(IsCompensation ? "compensation of " : "")}step '{StepId}' ({AgentType})";

    /// <summary>Names the step, its outcome and its detail.</summary>
    public override string ToString() => $"{Subject}: {Outcome}" + (Detail.Length == 0 ? "" : $": {Detail}");
}
