namespace Coordination.Workers;

/// <summary>How a worker's execution of an attempt ends. <see cref="AttemptRunner"/> has one way of settling the claim for each.</summary>
internal abstract record AttemptOutcome
{
    private AttemptOutcome() { }

    /// <summary>The attempt is over: its result, failure, vote or question is committed together with the closed claim.</summary>
    internal sealed record Reply(StepReply Answer) : AttemptOutcome;

    /// <summary>The claim stays open without an owner until the wait ends.</summary>
    internal sealed record Suspend(Wait Wait) : AttemptOutcome
    {
        /// <summary>Whether the execution has new results, so that the claim's earlier crashes no longer count.</summary>
        public bool HasProgressed { get; init; }
    }

    /// <summary>The worker shuts down, and any other worker may resume the attempt at once.</summary>
    internal sealed record Release : AttemptOutcome;

    /// <summary>The lease is lost, so this worker must write nothing.</summary>
    internal sealed record Fenced : AttemptOutcome;
}
