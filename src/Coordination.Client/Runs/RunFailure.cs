using System.Diagnostics.CodeAnalysis;

namespace Coordination.Workers;

/// <summary>An awaited run did not complete. If an agent does not catch this exception, its step fails for the same reason.</summary>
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

    internal RunFailure(RunInfo run)
        : this("", run) { }

    /// <summary>The name that the step gave the child run; empty for a run that a <see cref="RunClient"/> has awaited.</summary>
    public string Call { get; }

    /// <summary>The child run's final state. For a <c>partial</c> run it includes the outputs.</summary>
    public RunInfo Run { get; }

    private static string Describe(string call, RunInfo run)
    {
        ArgumentNullException.ThrowIfNull(run);
        if (run is { ErasedAt: { } at, Status: not RunInfo.Rejected })
        {
            return $"{ErasureTime.NoOutputs(run.RunId, at)} It ended as {run.Status}.";
        }

        var where = run.FailedStep is { } step ? $" at step '{step}'" : "";
        var name = call is "" ? run.RunId.ToString() : $"'{call}' ({run.RunId})";
        var acts = run.StandingActs.Count == 0 ? "" : $"\nThese acts stand: {string.Join("; ", run.StandingActs.Take(10))}";
        return $"Run {name} is {run.Status}{where}: {run.Reason}{((run.Detail ?? FirstProblem(run)) is { } detail ? $", {detail}" : "")}{acts}";
    }

    // A rejected run has problems instead of a detail.
    private static string? FirstProblem(RunInfo run) =>
        run.Problems is { } problems && JsonPointer.Find(problems, "/0/message") is { } message
            ? $"{JsonPointer.Find(problems, "/0/path")}: {message}"
            : null;
}
