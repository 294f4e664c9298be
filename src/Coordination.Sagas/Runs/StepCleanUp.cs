using System.Collections.Immutable;

namespace Coordination.Sagas.Runs;

/// <summary>The progress of a clean-up.</summary>
internal enum CleanUpStage
{
    Due,

    /// <summary>The step is a pivot in doubt, so only an operator starts the clean-up.</summary>
    Held,

    /// <summary>The step has one of the statuses of a compensation.</summary>
    Started,
    Completed,
}

/// <summary>The clean-up of a step that has ended without a result, and how that step ended. The step shows this end again when its clean-up has completed.</summary>
internal sealed record StepCleanUp
{
    public required CleanUpStage Stage { get; init; }

    /// <summary>The <see cref="CleanUpContract"/> of its commands.</summary>
    public required string CommandContract { get; init; }

    /// <summary>Failed or cancelled.</summary>
    public required StepStatus EndedAs { get; init; }
    public string? Reason { get; init; }
    public string? Detail { get; init; }
    public string? IncidentId { get; init; }

    /// <summary>Whether the step itself is in doubt. No clean-up resolves that.</summary>
    public bool InDoubt { get; init; }

    /// <summary>Whether the step has not acted so far, and needs the clean-up only if one of its running child runs does.</summary>
    public bool? IsTentative { get; init; }

    /// <summary>The end of the lock delay, if the step has kept its locks and is in doubt.</summary>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>When the run next checks whether the due clean-up can start; null unless it waits for that delay or for a child run.</summary>
    public DateTimeOffset? PollAt { get; init; }

    /// <summary>The step's own child runs, if the clean-up started before the run had fixed which ones it compensates. Its other child runs are the clean-up's, and are never compensated.</summary>
    public ImmutableArray<Guid>? OwnChildren { get; init; }

    /// <summary>Adds the failure of a clean-up to its step's own detail.</summary>
    public static string DetailAfter(string? own, string? reason, string? detail) =>
        $"{(own is null ? "The" : $"{own.TrimEnd('.')}. The")} clean-up failed with {reason}{(detail is null ? "." : $": {detail}")}";
}
