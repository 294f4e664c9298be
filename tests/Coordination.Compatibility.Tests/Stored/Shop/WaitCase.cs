namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The input of <see cref="WaitingAgent"/>.</summary>
/// <param name="Cause">What interrupts the step. Most causes are named after the wait reason that they produce.</param>
/// <param name="Variant">Where the step waits. Any value but <see cref="Loop"/> and <see cref="Checkpoint"/> means in the agent's own code.</param>
internal sealed record WaitCase(string Cause, string Variant = "plain")
{
    public const string Loop = "loop";
    public const string Checkpoint = "checkpoint";

    /// <summary>The length of timed waits. They outlast the maker, and have ended when a test continues the work.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(80);

    public override string ToString() => $"{Cause}-{Variant}";
}

/// <summary>The output of <see cref="WaitingAgent"/>.</summary>
/// <param name="Values">The results and generated values from before the wait.</param>
/// <param name="Result">The result of the wait.</param>
/// <param name="Token">The fencing token, if the step held a lock.</param>
internal sealed record WaitOutput(string Values, string Result, long? Token = null);
