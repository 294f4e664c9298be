using System.ComponentModel;

namespace Coordination.Sagas.Runs;

/// <summary>The unfinished run of a requester and business scope.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RunScopeRecord
{
    public required string Tenant { get; set; }
    public required string Requester { get; set; }
    public required string Scope { get; set; }
    public Guid RunId { get; set; }
}

/// <summary>A submission that became part of another run.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RunJoinRecord
{
    public Guid RunId { get; set; }
    public Guid JoinedRunId { get; set; }
    public DateTimeOffset At { get; set; }
}

/// <summary>A submission that was refused.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RunRejectionRecord
{
    public Guid MessageId { get; set; }
    public Guid RunId { get; set; }
    public required string Tenant { get; set; }
    public DateTimeOffset At { get; set; }
    public required string Reason { get; set; }

    /// <summary>Every problem, as a JSON array.</summary>
    public required string Problems { get; set; }

    /// <summary>The submitting team's login between two newlines; null if no team submitted it.</summary>
    public string? WatchedBy { get; set; }
}

/// <summary>One line of a run's history. Never changed; removed only after the run has ended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RunHistoryRecord
{
    public Guid RunId { get; set; }
    public int Seq { get; set; }
    public DateTimeOffset At { get; set; }
    public required string Type { get; set; }
    public string? StepId { get; set; }
    public int? Attempt { get; set; }

    /// <summary>The message that caused the entry.</summary>
    public Guid MessageId { get; set; }

    /// <summary>The causation id of that message.</summary>
    public Guid? CausationId { get; set; }

    /// <summary>The details, as a JSON object of strings.</summary>
    public string? Data { get; set; }
}

/// <summary>An agent type that has announced itself at least once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AgentTypeRecord
{
    public required string AgentType { get; set; }
    public DateTimeOffset FirstSeenAt { get; set; }

    /// <summary>Whether its workers claim their commands.</summary>
    public bool Claims { get; set; }

    /// <summary>The owner that is responsible for it; null if none was announced.</summary>
    public string? Owner { get; set; }
    public string? Contact { get; set; }
    public string? Purpose { get; set; }

    /// <summary>Its tools, as a JSON object that maps tool names to effect classes.</summary>
    public string? Tools { get; set; }

    /// <summary>The depth below the root run to which its steps may start child runs; null means the host's limit.</summary>
    public int? CallDepth { get; set; }

    /// <summary>The number of runs below the root run up to which its steps may start child runs; null means the host's limit.</summary>
    public int? CalledRuns { get; set; }
}

/// <summary>One process that hosts an agent type, as of its last announcement.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AgentInstanceRecord
{
    public required string AgentType { get; set; }
    public required string Instance { get; set; }
    public required string Build { get; set; }

    /// <summary>Contracts it understands, as a JSON array.</summary>
    public required string Contracts { get; set; }
    public bool Compensates { get; set; }
    public DateTimeOffset LastSeenAt { get; set; }
}
