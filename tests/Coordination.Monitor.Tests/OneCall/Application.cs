using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Hosting;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Coordination.Monitor.Tests.OneCall;

/// <summary>A web application with the given settings, such as <c>Coordination:Role=Host</c>. Its container is validated, as in Development.</summary>
internal sealed class Application : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-one-call-");
    private WebApplication? built;

    public Application(params string[] settings)
    {
        Builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        Builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        Builder.Host.UseDefaultServiceProvider(container => (container.ValidateOnBuild, container.ValidateScopes) = (true, true));
        Builder.Configuration.AddInMemoryCollection([new("Coordination:File", File)]);
        Builder.Configuration.AddCommandLine(settings);
        Builder.Logging.AddProvider(new Lines(Log));
        Builder.Services.AddRoutingCore();
    }

    public static AgentContract<Person, string> Greeting { get; } = new("greeter");

    public WebApplicationBuilder Builder { get; }

    public WebApplication App => built ??= Builder.Build();

    public string File => Path.Combine(folder.FullName, "runs.db");

    /// <summary>What <c>builder.AddCoordination()</c> has logged.</summary>
    public ConcurrentQueue<string> Log { get; } = new();

    public RunClient Runs => Get<RunClient>();

    public IEnumerable<string> HealthChecks =>
        App.Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Select(check => check.Name);

    public T Get<T>()
        where T : notnull => App.Services.GetRequiredService<T>();

    /// <summary>Adds Coordination and an agent, in either order.</summary>
    public Application WithGreeter(bool agentFirst = false)
    {
        if (agentFirst)
            Builder.Services.AddAgent<Greeter>(Greeting);
        Builder.AddCoordination(options => Builder.Services.AddSingleton(options));
        if (!agentFirst)
            Builder.Services.AddAgent<Greeter>(Greeting);
        return this;
    }

    public Task StartAsync() => App.StartAsync(TestContext.Current.CancellationToken).WaitAsync(MaxWait);

    public async ValueTask DisposeAsync()
    {
        if (built is not null)
        {
            if (built.Lifetime.ApplicationStarted.IsCancellationRequested)
                await built.StopAsync();
            await built.DisposeAsync();
        }
        folder.Delete(recursive: true);
    }

    internal sealed record Person(string Name);

    internal sealed record Greeted(string Name);

    internal sealed class Greeter(CoordinationOptions options) : IAgent<Person, string>
    {
        public Task<string> ExecuteAsync(Person input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Emit(new Greeted(input.Name));
            return Task.FromResult($"{options.Role} greets {input.Name}");
        }
    }

    private sealed class Lines(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) =>
            categoryName.StartsWith("Coordination.Hosting", StringComparison.Ordinal) ? this : NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => lines.Enqueue(formatter(state, exception));

        public void Dispose() { }
    }
}
