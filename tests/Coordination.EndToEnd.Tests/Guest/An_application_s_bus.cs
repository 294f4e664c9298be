using System.Collections.Concurrent;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Testing;
using Coordination.Workers;
using MassTransit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Coordination.EndToEnd.Tests.Guest;

public sealed class An_application_s_bus
{
    private readonly ConcurrentQueue<ClaimPaid> consumed = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Gets_an_event_once_and_only_from_a_step_that_completes(bool isFirst)
    {
        await using var service = new Service();
        if (!isFirst)
            service.AddCoordination(backbone => backbone.Isolate().AddRuns());
        AddBus(service.Services);
        if (isFirst)
            service.AddCoordination();
        service.Services.AddAgent<Emitter>("emitter");
        await service.StartAsync();

        (await service.RunAsync(Plan.Named("pay").Step("pay", "emitter", new Claim("refused")))).Status.ShouldBe("failed");
        (await service.RunAsync(Plan.Named("pay").Step("pay", "emitter", new Claim("paid", 7)))).Status.ShouldBe("completed");

        await Eventually.Until(() => !consumed.IsEmpty, Fleet.Soon, "the event", TestContext.Current.CancellationToken);
        consumed.ShouldBe([new ClaimPaid("paid", 7)]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Has_its_own_observers_and_Coordination_has_those_that_ConfigureBus_adds(bool isFirst)
    {
        var (applications, ours) = (new Addresses(), new Addresses());
        await using var service = new Service();
        Action[] registrations =
        [
            () => AddBus(service.Services.AddSingleton<IReceiveObserver>(applications)),
            () => service.AddCoordination(backbone => backbone.ConfigureBus(bus => bus.AddReceiveObserver(_ => ours)).AddRuns()),
        ];
        Array.ForEach(isFirst ? registrations : [.. registrations.Reverse()], register => register());
        service.Services.AddAgent<Emitter>("emitter");
        await service.StartAsync();

        await service.RunAsync(Plan.Named("pay").Step("pay", "emitter", new Claim("paid", 7)));

        await Eventually.Until(() => !consumed.IsEmpty, Fleet.Soon, "the event", TestContext.Current.CancellationToken);
        ours.Seen.ShouldContain(address => address.Contains("agent-emitter"));
        applications.Seen.ShouldNotBeEmpty();
        applications.Seen.Intersect(ours.Seen).ShouldBeEmpty();
    }

    [Fact]
    public async Task That_is_added_second_without_isolation_is_refused_with_the_remedy()
    {
        await using var service = new Service();
        service.AddCoordination(backbone => backbone.Isolate(enabled: false).AddRuns());

        Should.Throw<ConfigurationException>(() => AddBus(service.Services)).Message.ShouldContain("Isolate()");
    }

    [Fact]
    public async Task Of_its_own_type_leaves_steps_to_our_bus()
    {
        await using var service = new Service();
        service.AddCoordination();
        service
            .Services.AddMassTransit<ICompanyBus>(bus =>
            {
                bus.DisableUsageTelemetry();
                bus.UsingInMemory();
            })
            .AddAgent<Emitter>("emitter");
        await service.StartAsync();

        (await service.RunAsync(Plan.Named("pay").Step("pay", "emitter", new Claim("paid", 7)))).Status.ShouldBe("completed");
    }

    [Theory]
    [InlineData(false, "masstransit-bus,outbox")]
    [InlineData(true, "coordination-outbox,coordination-receiving,masstransit-bus,outbox")]
    public async Task Keeps_its_health_checks_and_gets_ours_on_request(bool isWanted, string names)
    {
        await using var service = new Service();
        AddBus(service.Services);
        service.AddCoordination();
        var checks = service.Services.AddHealthChecks().AddCheck("outbox", () => HealthCheckResult.Healthy());
        if (isWanted)
            checks.AddCoordinationChecks();

        var registered = service.Get<IOptions<HealthCheckServiceOptions>>().Value.Registrations;

        string.Join(',', registered.Select(check => check.Name).Order(StringComparer.Ordinal)).ShouldBe(names);
    }

    [Fact]
    public async Task That_is_ours_reports_a_message_that_nobody_committed()
    {
        await using var service = new Service();
        service.AddCoordination(backbone => backbone.Isolate(enabled: false).AddRuns());
        await service.StartAsync();

        await using (var scope = service.Get<IServiceScopeFactory>().CreateAsyncScope())
            await scope
                .ServiceProvider.GetRequiredService<IPublishEndpoint>()
                .Publish(new ClaimPaid("a", 1), TestContext.Current.CancellationToken);

        var error = service.Lines.Single(line => line.StartsWith("Error", StringComparison.Ordinal));
        error.ShouldContain(nameof(ClaimPaid));
        error.ShouldContain("context.Emit");
    }

    [Fact]
    public async Task That_is_missing_is_named_when_an_embedded_agent_emits_an_event()
    {
        await using var service = new Service();
        service.AddCoordination();
        service.Services.AddAgent<Emitter>("emitter");
        await service.StartAsync();

        await service.RunAsync(Plan.Named("pay").Step("pay", "emitter", new Claim("paid", 7)));

        await Eventually.Until(
            () => service.Lines.Any(line => line.Contains("AddMassTransit")),
            Fleet.Soon,
            "the warning",
            TestContext.Current.CancellationToken
        );
    }

    private void AddBus(IServiceCollection services) =>
        services
            .AddSingleton(consumed)
            .AddMassTransit(bus =>
            {
                bus.DisableUsageTelemetry();
                bus.AddConsumer<Listener>();
                bus.UsingInMemory((context, transport) => transport.ConfigureEndpoints(context));
            });

    public interface ICompanyBus : IBus;

    private sealed class Listener(ConcurrentQueue<ClaimPaid> consumed) : IConsumer<ClaimPaid>
    {
        public Task Consume(ConsumeContext<ClaimPaid> context)
        {
            consumed.Enqueue(context.Message);
            return Task.CompletedTask;
        }
    }

    private sealed class Emitter : IAgent<Claim, Claim>
    {
        public async Task<Claim> ExecuteAsync(Claim claim, AgentContext context, CancellationToken cancellationToken)
        {
            context.Emit(new ClaimPaid(claim.Id, claim.Cents));
            await context.SleepAsync(TimeSpan.FromMilliseconds(200), cancellationToken);
            return claim.Cents > 0 ? claim : throw new PermanentFailure("There is nothing to pay.");
        }
    }

    private sealed class Addresses : IReceiveObserver
    {
        public ConcurrentQueue<string> Seen { get; } = new();

        public Task PreReceive(ReceiveContext context)
        {
            Seen.Enqueue($"{context.InputAddress}");
            return Task.CompletedTask;
        }

        public Task PostReceive(ReceiveContext context) => Task.CompletedTask;

        public Task PostConsume<T>(ConsumeContext<T> context, TimeSpan duration, string consumerType)
            where T : class => Task.CompletedTask;

        public Task ConsumeFault<T>(ConsumeContext<T> context, TimeSpan duration, string consumerType, Exception exception)
            where T : class => Task.CompletedTask;

        public Task ReceiveFault(ReceiveContext context, Exception exception) => Task.CompletedTask;
    }
}
