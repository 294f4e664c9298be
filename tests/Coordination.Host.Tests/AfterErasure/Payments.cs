using System.Collections.Concurrent;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.AfterErasure;

/// <summary>A host with an agent that pays each customer once. It keeps what is logged and executed.</summary>
public abstract class Payments : IAsyncLifetime
{
    private IHost host = null!;

    public string Database { get; private set; } = "";

    public ConcurrentQueue<string> Log { get; } = new();

    public ConcurrentQueue<Guid> Executed { get; } = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var (builder, store) = (Generic.CreateEmptyApplicationBuilder(null), await PrepareAsync());
        builder.Logging.AddFilter("Coordination", LogLevel.Debug).Services.AddSingleton<ILoggerProvider>(_ => new Collector(Log));
        builder.Services.AddCoordination(parts => store(parts).AddRuns());
        builder
            .Services.AddRunClient()
            .AddSingleton(Executed)
            .AddAgent<Payer>("payer")
            .AddAgent<Payer>("inline", agent => agent.Inline = true);
        host = builder.Build();
        await host.StartAsync(Cancel);
    }

    public virtual async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
        GC.SuppressFinalize(this);
    }

    internal T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    protected abstract Task<Func<CoordinationBuilder, CoordinationBuilder>> PrepareAsync();

    public sealed record Order(string Customer, string Note = "");

    public sealed class Embedded : Payments
    {
        private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-erased-");

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            folder.Delete(recursive: true);
        }

        protected override Task<Func<CoordinationBuilder, CoordinationBuilder>> PrepareAsync()
        {
            Database = Path.Combine(folder.FullName, "coordination.db");
            return Task.FromResult((CoordinationBuilder parts) => parts.UseInMemory().UseSqlite(Database));
        }
    }

    public sealed class OnServers : Payments
    {
        protected override async Task<Func<CoordinationBuilder, CoordinationBuilder>> PrepareAsync()
        {
            var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
            Database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
            (await Typed.RunAsync("migrate", "--database", Database)).ExitCode.ShouldBe(0);
            return parts => parts.UseRabbitMq(broker.ToString()).UsePostgres(Database);
        }
    }

    private sealed class Payer(ConcurrentQueue<Guid> executed) : IAgent<Order, string>
    {
        private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { Scope = ["customer"], OncePer = TimeSpan.FromDays(1) };

        public async Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            executed.Enqueue(context.RunId);
            return await context.Effect(
                Pay,
                new { input.Customer },
                (_, _) =>
                    input.Note == "refuse"
                        ? throw new PermanentFailure(QuotedResult.Prefix + input.Customer)
                        : Task.FromResult(input.Customer)
            );
        }
    }

    private sealed class Collector(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => lines.Enqueue(formatter(state, exception) + exception);

        public void Dispose() { }
    }
}
