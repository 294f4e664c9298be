using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Drops the lines of an agent's code that a replay repeats, and those of the <c>catch</c> and <c>finally</c> blocks that only a suspension has reached.</summary>
internal class ReplayLogger(ILogger inner) : ILogger
{
    private static bool IsMuted =>
        Flow.Current is { Call: null, Scope.Step: { Settings.OmitsReplayedLogs: true } step }
        && (step.IsReplaying || (step.Settings.Suspension.IsRaised && EffectScope.Current is null))
        && !step.Root.Drained.IsCompleted;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel) && !IsMuted;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsMuted)
        {
            return;
        }

        // A provider may send the line over HTTP.
        var end = Flow.Current is null ? null : UnrecordedWork.ExemptCaller();
        try
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
        finally
        {
            end?.Invoke();
        }
    }
}

/// <summary>Takes the place of <see cref="Logger{T}"/>, so that the application's injected loggers behave like <see cref="AgentContext.Logger"/>.</summary>
internal sealed class ReplayLogger<T>(ILoggerFactory factory) : ReplayLogger(new Logger<T>(factory)), ILogger<T>;
