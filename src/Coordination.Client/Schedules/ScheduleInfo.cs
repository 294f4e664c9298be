using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>A schedule as the database shows it.</summary>
public sealed record ScheduleInfo
{
    public required string Tenant { get; init; }
    public required string Name { get; init; }
    public required ScheduleOptions Options { get; init; }

    /// <summary>The name of the plan.</summary>
    public required string PlanName { get; init; }

    /// <summary>The plan, with its placeholders. Null in a list.</summary>
    public RunPlan? Plan { get; init; }
    public bool IsPaused { get; init; }

    /// <summary>The next five occurrences, with the offset of the schedule's zone. Empty while it is paused. The first is in the past if no host has handled it yet.</summary>
    public IReadOnlyList<DateTimeOffset> NextTimes { get; init; } = [];

    /// <summary>The last run that was submitted; null if there was none.</summary>
    public ScheduledRun? LastRun { get; init; }

    /// <summary>The number of occurrences that started no run because an earlier run had not ended.</summary>
    public long Skipped { get; init; }

    /// <summary>The number of occurrences that started no run because no host handled them in time.</summary>
    public long Missed { get; init; }

    /// <summary>Why a host could not handle the due occurrence; null if none has failed.</summary>
    public string? Error { get; init; }
}

/// <summary>A run that a schedule has submitted.</summary>
public sealed record ScheduledRun
{
    public required Guid RunId { get; init; }

    /// <summary>Its occurrence, or the time of the request to run now.</summary>
    public required DateTimeOffset ScheduledAt { get; init; }

    /// <summary>
    /// As <see cref="RunInfo.Status"/>; or <c>dead-letter</c> if its submission is one; or <c>unknown</c> if the database has no trace of it, usually because the
    /// retention period is over.
    /// </summary>
    public required string Status { get; init; }

    /// <summary>The reason code of a status that is not plain success.</summary>
    public string? Reason { get; init; }

    /// <summary>The first problem of a rejected submission, or the cause of its dead letter.</summary>
    public string? Detail { get; init; }
}
