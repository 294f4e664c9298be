using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

internal static partial class RunLog
{
    [LoggerMessage(4101, LogLevel.Information, "Run {RunId} ({Plan}) started with {Steps} steps")]
    public static partial void RunStarted(this ILogger logger, Guid runId, string plan, int steps);

    [LoggerMessage(4102, LogLevel.Information, "Run {RunId} ended {Status} {Reason} {FailedStep}")]
    public static partial void RunEnded(this ILogger logger, Guid runId, string status, string reason, string failedStep);

    /// <summary>The same event for a run that has no reason to give.</summary>
    [LoggerMessage(4102, LogLevel.Information, "Run {RunId} ended {Status}")]
    public static partial void RunEnded(this ILogger logger, Guid runId, string status);

    [LoggerMessage(4103, LogLevel.Warning, "Run {RunId} was refused, {Reason}: {Problems} problem(s), the first: {First}")]
    public static partial void RunRefused(this ILogger logger, Guid runId, string reason, int problems, string first);

    [LoggerMessage(4104, LogLevel.Information, "Submission {RunId} joined run {Joined}, which has the same requester and business scope")]
    public static partial void RunJoined(this ILogger logger, Guid runId, Guid joined);

    [LoggerMessage(
        4140,
        LogLevel.Warning,
        "Build {Build} of agent type {AgentType} changed the schema of contract {Contract} without a new version: {Changes}"
    )]
    public static partial void SchemaChanged(this ILogger logger, string agentType, string build, string contract, string changes);

    [LoggerMessage(4105, LogLevel.Debug, "{Message} had no effect on run {RunId}, {Reason}: {Detail}")]
    public static partial void MessageWithoutEffect(this ILogger logger, string message, Guid runId, string reason, string? detail);

    [LoggerMessage(
        4108,
        LogLevel.Warning,
        "Run {RunId} ({Plan}) starts, but may not complete: {Problems}. RunsOptions.StrictSchemas rejects a plan whose pointers, members or policies cannot resolve"
    )]
    public static partial void PlanCannotResolve(this ILogger logger, Guid runId, string plan, string problems);
}
