using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>Optional settings of a step that is added by its contract.</summary>
public sealed record PlanStepOptions
{
    /// <summary>Steps that must complete first, besides those whose output the step uses: <c>After = [pay]</c>.</summary>
    public IReadOnlyList<string> After { get; init; } = [];

    /// <summary>The time that one attempt may take. Null means the host's default.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The retry policy. Null means the host's default.</summary>
    public RetryPolicy? Retry { get; init; }

    /// <summary>Whether the agent compensates the step if a later one fails. Its class must implement <c>ICompensatingAgent</c>.</summary>
    public bool Compensate { get; init; }

    /// <summary>Whether this is the pivot: once it completes, nothing is compensated.</summary>
    public bool Pivot { get; init; }

    /// <summary>Whether the step's failure leaves the run partial instead of failed.</summary>
    public bool Optional { get; init; }

    /// <summary>Sends the step to this many agents of the type, 2 to 9. Requires <see cref="Agreement"/>.</summary>
    public int? Agents { get; init; }

    /// <summary>How the outputs of several agents are compared, and the ballot policy that decides if they differ.</summary>
    public AgreementPlan? Agreement { get; init; }

    /// <summary>A ballot that must approve the step with exactly its input.</summary>
    public DecisionPlan? Decision { get; init; }
}
