using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Which limit refused a submission.</summary>
public enum AdmissionRefusal
{
    /// <summary>An agent type of the plan has as many unfinished runs as its limit allows.</summary>
    AgentRuns,

    /// <summary>The requester has as many unfinished runs as its limit allows.</summary>
    CallerRuns,

    /// <summary>The submitting team has as many unfinished runs as its limit allows.</summary>
    TeamRuns,

    /// <summary>The requester's runs have spent its limit for this UTC day.</summary>
    CallerSpending,

    /// <summary>The run's fairness key has as many unfinished runs of this workflow as its limit allows.</summary>
    KeyRuns,

    /// <summary>The tenant has as many unfinished runs as its limit allows.</summary>
    TenantRuns,

    /// <summary>The workflow has as many unfinished runs as its limit allows.</summary>
    WorkflowRuns,
}

/// <summary>An admission limit refused a submission. Nothing was stored, and the request can be sent again with the same id or key.</summary>
public sealed class AdmissionException : Exception
{
    /// <summary>Creates the exception, for example in a fake of your own.</summary>
    public AdmissionException(AdmissionRefusal cause, string message)
        : base(message) => Cause = cause;

    /// <summary>Which limit refused the submission.</summary>
    public AdmissionRefusal Cause { get; }

    /// <summary>How long to wait before sending the request again, in whole seconds.</summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(5);

    internal string LimitId { get; init; } = "";

    internal string Code => Cause == AdmissionRefusal.CallerSpending ? ReasonCode.BudgetExceeded : ReasonCode.QueueFull;
}
