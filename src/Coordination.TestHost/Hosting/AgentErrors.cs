using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Coordination.TestHost;

/// <summary>Keeps the exception of each step's last failed attempt. A worker only logs it, and the run gets no more than a reason code.</summary>
internal sealed class AgentErrors : ILoggerProvider, ILogger
{
    private readonly ConcurrentDictionary<(Guid RunId, string StepId), Exception> errors = new();

    /// <summary>Describes the exceptions of these runs, with their stack traces.</summary>
    public IEnumerable<string> Of(IReadOnlyCollection<Guid> runs) =>
        errors
            .Where(error => runs.Contains(error.Key.RunId))
            .OrderBy(error => error.Key.RunId)
            .ThenBy(error => error.Key.StepId, StringComparer.Ordinal)
            .Select(error => $"Step '{error.Key.StepId}' of run {error.Key.RunId} threw {error.Value}");

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (
            eventId.Name == nameof(WorkerLog.StepFailed)
            && exception is not null
            && state is IEnumerable<KeyValuePair<string, object?>> values
            && values.FirstOrDefault(value => value.Key == "RunId").Value is Guid runId
            && values.FirstOrDefault(value => value.Key == "StepId").Value is string stepId
        )
        {
            errors[(runId, stepId)] = exception;
        }
    }

    public void Dispose() { }
}
