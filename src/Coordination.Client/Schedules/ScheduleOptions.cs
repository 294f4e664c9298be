namespace Coordination.Workers;

/// <summary>When a schedule starts runs, and with which settings. The runs' budget is part of the plan.</summary>
public sealed record ScheduleOptions
{
    /// <summary>
    /// Five fields (minute, hour, day of month, month, day of week) or a macro such as <c>@daily</c>. If both day fields are restricted, a day matches if either does,
    /// as in Unix cron.
    /// </summary>
    public required string Cron { get; init; }

    /// <summary>The IANA time zone of <see cref="Cron"/>, for example <c>Europe/Berlin</c>.</summary>
    public string Zone { get; init; } = "UTC";

    /// <summary>The tenant of the schedule and its runs. Null means the tenant of the calling step, or <c>default</c> outside a step.</summary>
    public string? Tenant { get; init; }

    /// <summary>What happens to an occurrence while an earlier run of the schedule has not ended.</summary>
    public ScheduleOverlap Overlap { get; init; }

    /// <summary>How late an occurrence may still start after an outage, from 1 minute to 30 days. Only the latest one starts; the others count as missed.</summary>
    public TimeSpan CatchUp { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How long after its occurrence a run expires, from 1 minute to 30 days, unless the plan's own deadline is earlier. Null means only the plan's.</summary>
    public TimeSpan? Deadline { get; init; }

    /// <summary>As <see cref="SubmitOptions.Priority"/>.</summary>
    public RunPriority? Priority { get; init; }

    /// <summary>As <see cref="SubmitOptions.FairnessKey"/>.</summary>
    public string? FairnessKey { get; init; }
}

/// <summary>What happens to an occurrence while an earlier run of its schedule has not ended.</summary>
public enum ScheduleOverlap
{
    /// <summary>It starts no run, and counts as skipped.</summary>
    Skip,

    /// <summary>It starts another run. To queue such runs, give the plan a run lock.</summary>
    Allow,
}
