using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Asks for a run. Submitting the same <see cref="RunId"/> and plan again joins the existing run.</summary>
/// <remarks>A submission with locks, shared records or a start time is sent as <c>run.submit.v2</c>, so that a host that would ignore them cannot read it.</remarks>
[Contract("run.submit", 1, 7)]
public sealed record SubmitRun : IRunMessage
{
    public required Guid RunId { get; init; }
    public required RunPlan Plan { get; init; }

    /// <summary>Who asks, for example a service or a person. 1 to 200 characters.</summary>
    public required string Requester { get; init; }

    /// <summary>
    /// What the run is about, for example <c>ticket/4711</c>. While a run of the same requester and scope is not terminal, no second one
    /// starts: the submission joins it. Absent: no such check. 1 to 200 characters.
    /// </summary>
    public string? BusinessScope { get; init; }

    /// <summary>The step that asks for the run; absent where no step does. Since 1.2.</summary>
    public RunParent? Parent { get; init; }

    /// <summary>The step that submits the run, also if the run is detached. Absent: the parent, if any. Since 1.4.</summary>
    public RunOrigin? Origin { get; init; }

    /// <summary><c>low</c>, <c>normal</c> or <c>high</c>: which steps start first when they wait for a slot. Absent: the parent's, or normal. Since 1.5.</summary>
    public string? Priority { get; init; }

    /// <summary>Within a tenant, runs with different keys take turns for slots. 1 to 100 characters. Absent: the parent's, if any. Since 1.5.</summary>
    public string? FairnessKey { get; init; }

    /// <summary>
    /// When the run starts, in milliseconds since 1970 UTC, at most 365 days ahead. Its deadline counts from then. Absent or in the past: now. Requires
    /// <c>run.submit.v2</c> with minor version 1.
    /// </summary>
    public long? StartAtUnixMs { get; init; }

    /// <summary>
    /// Up to 8 labels by which operators find the run, each as <c>key=value</c>. A key has 1 to 64 ASCII letters, digits, '-', '_' or '.'. A value has 1 to 200
    /// characters, without control characters or double quotes. Since 1.7.
    /// </summary>
    public IReadOnlyList<string>? Labels { get; init; }
}

/// <summary>The step that asked for a run, which is then a child of the step's run.</summary>
public sealed record RunParent
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }

    /// <summary>
    /// The name the step has given it; then the step waits for its end, and the child has no more time than its parent and is stopped with the step. Absent: the run goes on by
    /// itself. 1 to 100 characters.
    /// </summary>
    public string? Call { get; init; }
}

/// <summary>The run is stored and will reach exactly one terminal event.</summary>
[Contract("run.accepted", 1, 1)]
public sealed record RunAccepted : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>Set when the submission joined a run that was already there.</summary>
    public Guid? JoinedRunId { get; init; }

    /// <summary>Time the run has from its start, in milliseconds: the plan's deadline, or the host's where the plan names none. Since 1.1.</summary>
    public long? DeadlineMs { get; init; }
}

/// <summary>The submission was refused; nothing runs.</summary>
[Contract("run.rejected", 1, 0)]
public sealed record RunRejected : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>The first problem's reason code.</summary>
    public required string Reason { get; init; }

    /// <summary>Every problem found.</summary>
    public required IReadOnlyList<Problem> Problems { get; init; }
}

/// <summary>One thing that is wrong with a message or plan.</summary>
public sealed record Problem
{
    /// <summary>One of <see cref="ReasonCode"/>.</summary>
    public required string Code { get; init; }

    /// <summary>Where, for example <c>plan.steps[2].dependsOn[0]</c>.</summary>
    public required string Path { get; init; }

    /// <summary>What is wrong and how to mend it.</summary>
    public required string Message { get; init; }

    /// <summary>The agent type that no worker has announced, if that is the problem. The host stores it, and does not send it.</summary>
    internal string? UnknownAgentType { get; init; }
}

/// <summary>Asks to stop a run: gracefully first, by force after the grace time or at once when <see cref="Force"/> is set.</summary>
[Contract("run.cancel", 1, 0)]
public sealed record CancelRun : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>1 to 200 characters.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>Up to 500 characters for a person to read.</summary>
    public string? Note { get; init; }
    public bool? Force { get; init; }
}

/// <summary>
/// Compensates a run that ended early without compensation, because its pivot was in doubt or a compensation failed. The run keeps its
/// final status.
/// </summary>
[Contract("run.undo", 1, 0)]
public sealed record UndoRun : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>1 to 200 characters.</summary>
    public required string RequestedBy { get; init; }

    /// <summary>Up to 500 characters for a person to read.</summary>
    public string? Note { get; init; }
}

/// <summary>Terminal: every step is done.</summary>
[Contract("run.completed", 1, 1)]
public sealed record RunCompleted : IRunMessage
{
    public required Guid RunId { get; init; }

    /// <summary>Outputs of the steps nothing depends on, by step id.</summary>
    public required IReadOnlyDictionary<string, JsonElement> Outputs { get; init; }

    /// <summary>
    /// What outputs lack, as <c>step: what</c>: a run with any of it is complete in form only. Absent when nothing is missing. At most 100. Since 1.1.
    /// </summary>
    public IReadOnlyList<string>? Missing { get; init; }
}

/// <summary>Terminal: some work is permanently done and some is missing. This is not a success.</summary>
[Contract("run.partial", 1, 0)]
public sealed record RunPartial : IRunMessage
{
    public required Guid RunId { get; init; }
    public required string Reason { get; init; }
    public required IReadOnlyList<string> Done { get; init; }
    public required IReadOnlyList<string> Missing { get; init; }
    public required IReadOnlyDictionary<string, JsonElement> Outputs { get; init; }
}

/// <summary>Terminal: the run failed and was compensated as far as possible.</summary>
[Contract("run.failed", 1, 0)]
public sealed record RunFailed : IRunMessage
{
    public required Guid RunId { get; init; }
    public required string Reason { get; init; }

    /// <summary>The step whose failure ended the run; absent when no step did.</summary>
    public string? FailedStep { get; init; }
    public required IReadOnlyList<string> Compensated { get; init; }

    /// <summary>Steps that should have been undone and were not (reason <c>COMPENSATION_FAILED</c>).</summary>
    public required IReadOnlyList<string> NotCompensated { get; init; }
}

/// <summary>Terminal: the run was cancelled and compensated as far as possible.</summary>
[Contract("run.cancelled", 1, 0)]
public sealed record RunCancelled : IRunMessage
{
    public required Guid RunId { get; init; }
    public required string RequestedBy { get; init; }
    public required IReadOnlyList<string> Compensated { get; init; }
    public required IReadOnlyList<string> NotCompensated { get; init; }
}

/// <summary>Terminal: the run missed its deadline and was compensated as far as possible.</summary>
[Contract("run.expired", 1, 0)]
public sealed record RunExpired : IRunMessage
{
    public required Guid RunId { get; init; }
    public required IReadOnlyList<string> Done { get; init; }
    public required IReadOnlyList<string> Missing { get; init; }
    public required IReadOnlyList<string> Compensated { get; init; }
    public required IReadOnlyList<string> NotCompensated { get; init; }
}
