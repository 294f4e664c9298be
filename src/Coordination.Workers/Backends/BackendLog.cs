using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>The log messages about backends.</summary>
internal static partial class BackendLog
{
    public static void BreakersChanged(this ILogger logger, string backend, IReadOnlyList<Breaker> before, IReadOnlyList<Breaker> after)
    {
        foreach (var opened in after.ExceptBy(before.Select(breaker => breaker.Id), breaker => breaker.Id))
        {
            logger.BreakerOpened(backend, opened.Id.Signal, Covered(opened.Id));
        }

        foreach (var closed in before.ExceptBy(after.Select(breaker => breaker.Id), breaker => breaker.Id))
        {
            var covered = Covered(closed.Id);
            logger.BreakerClosed(backend, closed.Id.Signal, covered);
        }
    }

    [LoggerMessage(
        3044,
        LogLevel.Warning,
        "The worker cannot share its state of backend {Backend}, because {Cause}; its last limits stand"
    )]
    public static partial void BackendSyncFailed(this ILogger logger, Exception? exception, string backend, string cause);

    [LoggerMessage(3045, LogLevel.Warning, "The circuit breaker of backend {Backend} is open ({Signal}) for {AgentType}")]
    private static partial void BreakerOpened(this ILogger logger, string backend, BreakerSignal signal, string agentType);

    [LoggerMessage(3046, LogLevel.Information, "The circuit breaker of backend {Backend} has closed ({Signal}) for {AgentType}")]
    private static partial void BreakerClosed(this ILogger logger, string backend, BreakerSignal signal, string agentType);

    private static string Covered(BreakerId id) => id.AgentType is "" ? "all agent types" : id.AgentType;
}
