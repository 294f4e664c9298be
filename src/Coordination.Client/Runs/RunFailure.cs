using System.Diagnostics.CodeAnalysis;

namespace Coordination.Workers;

/// <summary>A child run did not complete. If the agent does not catch this exception, its step fails for the same reason.</summary>
[SuppressMessage("Naming", "CA1710", Justification = "Reads as what it is in an agent, like PermanentFailure.")]
public sealed class RunFailure : Exception
{
    /// <param name="call">The name that the step gave the child run.</param>
    /// <param name="run">The child run's final state.</param>
    public RunFailure(string call, RunInfo run)
        : base(Describe(call, run))
    {
        Call = call;
        Run = run;
    }

    /// <summary>The name that the step gave the child run.</summary>
    public string Call { get; }

    /// <summary>The child run's final state. For a <c>partial</c> run it includes the outputs.</summary>
    public RunInfo Run { get; }

    private static string Describe(string call, RunInfo run)
    {
        ArgumentNullException.ThrowIfNull(run);
        var where = run.FailedStep is { } step ? $" at step '{step}'" : "";
        return $"Run '{call}' ({run.RunId}) is {run.Status}{where}: {run.Reason}{((run.Detail ?? FirstProblem(run)) is { } detail ? $", {detail}" : "")}";
    }

    // A rejected run has problems instead of a detail.
    private static string? FirstProblem(RunInfo run) =>
        run.Problems is { } problems && JsonPointer.Find(problems, "/0/message") is { } message
            ? $"{JsonPointer.Find(problems, "/0/path")}: {message}"
            : null;
}
