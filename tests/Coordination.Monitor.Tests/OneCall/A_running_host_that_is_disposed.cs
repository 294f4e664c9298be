using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Monitor.Tests.OneCall;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_running_host_that_is_disposed : IDisposable
{
    private static readonly AgentContract<Order, string> Shipping = new("shipping");

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-disposed-");
    private readonly ErrorLog log = new();
    private string[] settings = [];

    public enum Place
    {
        Agent,
        Effect,
        InlineAgent,
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Keeps_the_run_that_it_has_just_accepted()
    {
        using var first = Build(Place.Agent, new Carrier());
        await first.StartAsync(Cancel);
        var run = await Runs(first).SubmitAsync(Shipping, new Order("A-17"));

        first.Dispose();

        using var second = await RestartAsync(Place.Agent);
        (await Runs(second).WaitAsync(run, Application.MaxWait)).Value.ShouldBe("shipped");
        await ShouldHaveNoFaultAsync(second);
    }

    [Theory]
    [InlineData(Place.Agent, false)]
    [InlineData(Place.Effect, false)]
    [InlineData(Place.InlineAgent, false)]
    [InlineData(Place.Effect, true)]
    [InlineData(Place.InlineAgent, true)]
    public async Task Leaves_a_step_that_loses_its_services_to_the_next_start(Place place, bool onServers)
    {
        if (onServers)
            await UseServersAsync();
        var carrier = new Carrier { Hangs = true };
        using var first = Build(place, carrier);
        await first.StartAsync(Cancel);
        var run = await Runs(first).SubmitAsync(Shipping, new Order("A-17"));
        await carrier.Called.Task.WaitAsync(Application.MaxWait, Cancel);
        // The container disposes the carrier first. Its disposal lasts until the step has ended, while the store is still open.
        var agent = first.Services.GetServices<AgentRegistration>().Single();
        var endpoints = first.Services.GetRequiredService<LocalEndpoints>();
        carrier.HasEnded = () => agent.Slots.Free == agent.Slots.Count && endpoints.All.All(endpoint => endpoint.Active == 0);

        first.Dispose();

        using var second = await RestartAsync(place);
        (await Runs(second).WaitAsync(run, Application.MaxWait)).Value.ShouldBe("shipped");
        second.Services.GetRequiredService<Carrier>().Attempts.ShouldBe([1]);
        await ShouldHaveNoFaultAsync(second);
    }

    [Fact]
    public async Task Does_not_wait_for_a_broker_that_is_unavailable()
    {
        await UseServersAsync();
        settings[1] = $"Coordination:Broker=amqp://shop:secret@127.0.0.1:{FreePort.Next()}/";
        using var host = Build(Place.Agent, new Carrier());
        await host.StartAsync(Cancel);

        await Task.Run(host.Dispose, Cancel).WaitAsync(TimeSpan.FromSeconds(20), Cancel);

        log.Errors.ShouldBeEmpty();
    }

    [Fact]
    public async Task Is_not_assumed_when_an_agent_uses_a_disposed_object_of_its_own()
    {
        var carrier = new Carrier { Hangs = true };
        await carrier.DisposeAsync();
        using var host = Build(Place.Agent, carrier);
        await host.StartAsync(Cancel);

        var run = await Runs(host).SubmitAsync(Shipping, new Order("A-17"));

        var failure = await Should.ThrowAsync<Exception>(async () => _ = (await Runs(host).WaitAsync(run, Application.MaxWait)).Value);
        failure.Message.ShouldContain(ReasonCode.NonRetryable);
        await host.StopAsync(Cancel);
    }

    public void Dispose()
    {
        log.Dispose();
        folder.Delete(recursive: true);
    }

    private static RunClient Runs(IHost host) => host.Services.GetRequiredService<RunClient>();

    private async Task UseServersAsync() =>
        settings = [
            $"Coordination:Database={await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel)}",
            $"Coordination:Broker={await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)}",
            "Coordination:Outbox:PublishTimeout=00:00:02",
            "Coordination:Outbox:Lease=00:00:03",
        ];

    private IHost Build(Place place, Carrier carrier)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([$"Coordination:File={Path.Combine(folder.FullName, "runs.db")}", .. settings]);
        builder.Logging.AddProvider(log);
        builder
            .AddCoordination()
            .AddSingleton(_ => carrier)
            .AddSingleton(new Setup(place))
            .ConfigureWorkers(workers => workers.LeaseTtl = TimeSpan.FromSeconds(4))
            .AddAgent<Shipper>(Shipping, agent => agent.Inline = place == Place.InlineAgent);
        return builder.Build();
    }

    private async Task<IHost> RestartAsync(Place place)
    {
        var host = Build(place, new Carrier());
        await host.StartAsync(Cancel);
        return host;
    }

    private async Task ShouldHaveNoFaultAsync(IHost host)
    {
        (await host.Services.GetRequiredService<IDeadLetters>().ListAsync(reason: null, groupId: null, limit: 10, Cancel)).ShouldBeEmpty();
        await host.StopAsync(Cancel);
        log.Errors.ShouldBeEmpty();
    }

    internal sealed record Order(string Id);

    internal sealed record Setup(Place Place);

    internal sealed class Shipper(Carrier carrier, Setup setup) : IAgent<Order, string>
    {
        public async Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            carrier.Attempts.Enqueue(context.Attempt);
            return setup.Place == Place.Effect
                ? await context.Effect("ship", EffectClass.Keyed, input, (_, _) => carrier.ShipAsync())
                : await carrier.ShipAsync();
        }
    }

    internal sealed class Carrier : IAsyncDisposable
    {
        private readonly TaskCompletionSource disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool Hangs { get; init; }

        public Func<bool> HasEnded { get; set; } = () => true;

        public TaskCompletionSource Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<int> Attempts { get; } = new();

        public async Task<string> ShipAsync()
        {
            Called.TrySetResult();
            await (Hangs ? disposed.Task : Task.CompletedTask);
            ObjectDisposedException.ThrowIf(Hangs, this);
            return "shipped";
        }

        public async ValueTask DisposeAsync()
        {
            disposed.TrySetResult();
            await Eventually.Until(HasEnded, Application.MaxWait, "the end of the step", Cancel);
        }
    }

    private sealed class ErrorLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Errors { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                Errors.Enqueue($"{formatter(state, exception)} {exception}");
        }

        public void Dispose() { }
    }
}
