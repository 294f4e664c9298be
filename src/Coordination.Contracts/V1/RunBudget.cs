namespace Coordination.Contracts.V1;

/// <summary>What a run may spend together with all runs that it causes, including detached ones. It needs at least one of the two limits.</summary>
public sealed record RunBudget
{
    /// <summary>US dollars, from 0.000001 to 1,000,000,000.</summary>
    public decimal? Usd { get; init; }

    /// <summary>Input and output tokens together, from 1 to 1,000,000,000,000,000.</summary>
    public long? Tokens { get; init; }

    /// <summary><c>hold</c> suspends the work until a person decides, <c>fail</c> fails the call, and <c>warn</c> only notifies. Absent: <c>hold</c>.</summary>
    public string? WhenUsedUp { get; init; }

    /// <summary>Charges the most that a call can cost instead of an estimate. Absent: false.</summary>
    public bool? Strict { get; init; }
}

/// <summary>The step whose code submitted a run. The run inherits the budgets of that step's run, even if it is detached.</summary>
public sealed record RunOrigin
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }

    /// <summary>The key of the effect that submits the run, which loop detection does not count as progress. Up to 100 characters.</summary>
    public string? EffectKey { get; init; }
}
