using System.ComponentModel;

namespace Coordination.Contracts.V1;

/// <summary>Reports the outcome of a ballot that a step awaits.</summary>
[Contract("run.ballot-decided", 1, 1)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunBallotDecided : IRunMessage
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required Guid BallotId { get; init; }

    /// <summary>DECIDED or a reason code. It is set even if the ballot was not opened.</summary>
    public required string Outcome { get; init; }

    /// <summary>The option that was chosen. Absent: no action is authorized.</summary>
    public string? Option { get; init; }

    /// <summary>
    /// The hash of the request that opened the ballot. The run accepts an option only from the ballot that it requested. Absent if no
    /// option was chosen.
    /// </summary>
    public string? OpeningHash { get; init; }

    /// <summary>A human-readable explanation of up to 500 characters.</summary>
    public string? Detail { get; init; }

    /// <summary>The votes that the decision lacks because their voters have failed. Since minor version 1.</summary>
    public IReadOnlyList<string>? Missing { get; init; }
}

/// <summary>Signals that a timer of a run has fired. The host sends it to itself, and no other service needs it.</summary>
[Contract("run.timer-due", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RunTimerDue : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>The timer's purpose, for example <c>step-timeout</c>. 1 to 64 characters.</summary>
    public required string Kind { get; init; }

    /// <summary>The step that the timer belongs to. Absent for timers of the whole run.</summary>
    public string? StepId { get; init; }

    /// <summary>The attempt that the timer belongs to, or 0 for timers of the whole run.</summary>
    public required int Attempt { get; init; }
}
