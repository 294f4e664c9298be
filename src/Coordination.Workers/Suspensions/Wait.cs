namespace Coordination.Workers;

/// <summary>Why a suspended step waits. It holds no slot meanwhile, uses up no attempt, and resumes from its journal.</summary>
internal abstract record Wait
{
    /// <summary>A step that waits for a wake-up resumes after this time even if the wake-up was lost.</summary>
    public static readonly TimeSpan MaxUnwoken = TimeSpan.FromMinutes(30);

    private Wait() { }

    /// <summary>The progress note that the step shows meanwhile.</summary>
    public abstract string Note { get; }

    /// <summary>When the step resumes at the latest, by the database clock.</summary>
    public virtual DateTimeOffset Latest(DateTimeOffset now) => now + MaxUnwoken;

    /// <summary>A call may be retried only at a later time.</summary>
    internal sealed record Backoff(DateTimeOffset Until, string Cause) : Wait
    {
        public override string Note => $"resumes at {Until:HH:mm:ss} UTC: {Cause}";

        public override DateTimeOffset Latest(DateTimeOffset now) => Until;
    }

    /// <summary>The end of any of these child runs wakes the step.</summary>
    internal sealed record ChildRuns(IReadOnlyList<string> Names) : Wait
    {
        public override string Note =>
            Names is [var name] ? $"waits for run '{name}'" : $"waits for {Names.Count} runs: {string.Join(", ", Names)}";
    }

    /// <summary>An operator's stop covers the step's next call.</summary>
    internal sealed record Paused(FleetStop Stop) : Wait
    {
        public override string Note => $"waits for the end of {Stop.InWords}";

        public override DateTimeOffset Latest(DateTimeOffset now) =>
            Stop.EndsAt is { } end && end < base.Latest(now) ? end : base.Latest(now);
    }

    /// <summary>Only a worker with this contract or definition can carry out the step. The run's deadline ends the wait.</summary>
    internal sealed record CompatibleWorker(string? Contract, string? Definition) : Wait
    {
        public override string Note => "waits for a compatible worker";
    }
}

/// <summary>Unwinds the agent so that its worker can suspend the step. The run never sees it.</summary>
internal sealed class SuspendSignal(Wait wait) : Exception($"The step {wait.Note}.")
{
    public Wait Wait { get; } = wait;

    public static SuspendSignal ForChildRun(string name) => new(new Wait.ChildRuns([name]));

    public static SuspendSignal ForStop(FleetStop stop) => new(new Wait.Paused(stop));
}
