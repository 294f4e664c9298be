using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Guest;

/// <summary>An application that embeds Coordination, and the warnings and errors that it logs.</summary>
internal sealed class Service : IAsyncDisposable, ILoggerProvider, ILogger
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("guest-");
    private readonly HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
    private IHost? host;

    public Service() => builder.Logging.AddProvider(this);

    public IServiceCollection Services => builder.Services;
    public ConcurrentQueue<string> Lines { get; } = new();
    public RunClient Runs => Get<RunClient>();

    public T Get<T>()
        where T : notnull => (host ??= builder.Build()).Services.GetRequiredService<T>();

    public void AddCoordination(Action<CoordinationBuilder>? parts = null) =>
        Services.AddCoordination(backbone =>
            (parts ?? (one => one.AddRuns()))(backbone.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "store.db")))
        );

    public Task StartAsync() => Get<IHost>().StartAsync();

    public async Task<RunInfo> RunAsync(RunPlan plan) => await Runs.WaitAsync(await Runs.SubmitAsync(plan), Fleet.Soon);

    public async ValueTask DisposeAsync()
    {
        await (host?.StopAsync() ?? Task.CompletedTask);
        host?.Dispose();
        folder.Delete(recursive: true);
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel))
            Lines.Enqueue($"{logLevel}: {formatter(state, exception)} {exception?.Message}");
    }

    void IDisposable.Dispose() { }
}

public sealed record Claim(string Id, long Cents = 0);

public sealed record ClaimPaid(string Id, long Cents);
