using Microsoft.Extensions.Logging;

namespace Coordination.Bench.Journal;

/// <summary>Forwards a program's logs to a factory that can be replaced while it runs.</summary>
internal sealed class LogSwitch : ILoggerProvider
{
    public ILoggerFactory? Target { get; set; }

    public ILogger CreateLogger(string categoryName) => new Forwarder(this, categoryName);

    public void Dispose() { }

    private sealed class Forwarder(LogSwitch owner, string category) : ILogger
    {
        private ILogger? Inner => owner.Target?.CreateLogger(category);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => Inner?.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => Inner?.IsEnabled(logLevel) is true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Inner?.Log(logLevel, eventId, state, exception, formatter);
    }
}
