using System.ComponentModel;

namespace Coordination.Contracts.V1;

/// <summary>
/// The spending limit of a run together with all runs that it causes, including detached ones. At least one of the two limits is required.
/// </summary>
public sealed record RunBudget
{
    /// <summary>The limit in US dollars, from 0.000001 to 1,000,000,000.</summary>
    public decimal? Usd { get; init; }

    /// <summary>The limit on the sum of input and output tokens, from 1 to 1,000,000,000,000,000.</summary>
    public long? Tokens { get; init; }

    /// <summary>
    /// The action when the budget is exhausted: <c>hold</c> suspends the work until a person decides, <c>fail</c> fails the call, and
    /// <c>warn</c> only notifies. Absent: <c>hold</c>.
    /// </summary>
    public string? WhenUsedUp { get; init; }

    /// <summary>Whether a call is charged its maximum possible cost instead of an estimate. Absent: false.</summary>
    public bool? Strict { get; init; }
}

/// <summary>The step whose code submitted a run. The run inherits the budgets of that step's run, even if it is detached.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunOrigin
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }

    /// <summary>The key of the effect that submits the run, which loop detection does not count as progress. Up to 100 characters.</summary>
    public string? EffectKey { get; init; }
}
