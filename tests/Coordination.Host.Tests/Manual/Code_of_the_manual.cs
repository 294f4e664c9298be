using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;
using MassTransit;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

// The manual's own words: it does not seal a class to show what it does.
#pragma warning disable CA1852

namespace Coordination.Host.Tests.Manual;

/// <summary>Parts of programs that the manual shows and that have no test of their own: they are compiled here, among what they need around them.</summary>
internal static class Code_of_the_manual
{
    internal static class Start
    {
        public static void OnServers(HostApplicationBuilder builder)
        {
            builder.Services.AddCoordination(c =>
                c.UseRabbitMq(builder.Configuration["Coordination:Broker"]!).UsePostgres(builder.Configuration["Coordination:Database"]!)
            );
        }
    }

    internal static class Workers
    {
        static readonly EffectTool Payout = new("payout", EffectClass.Keyed) { Scope = ["order"], Tier = "T2" };

        public static async Task PayAsync(Guid ballotId, string order, long cents, Bank bank, AgentContext context)
        {
            await context.Effect(
                Payout,
                new { order, cents },
                (key, token) => bank.PayAsync(key, order, cents, token),
                decision: new DecisionToken(ballotId, "refund")
            );
        }
    }

    internal static class Customers
    {
        public static async Task ImportAsync(RunClient runs, AgentContract<Uri, bool> importer, Uri file)
        {
            await runs.SubmitAsync(importer, file, new SubmitOptions { FairnessKey = "acme", Priority = RunPriority.Low });
        }
    }

    internal static class Sagas
    {
        public sealed record Trip(string City);

        public interface IHotel
        {
            Task BookAsync(string key, CancellationToken cancellationToken);

            Task CancelAsync(string key, CancellationToken cancellationToken);
        }

        public static class Agents
        {
            public static AgentContract<Trip, bool> Flights { get; } = new("flights");

            public static AgentContract<Trip, bool> Bank { get; } = new("bank");
        }

        public sealed class TripAgent(IHotel hotel) : IAgent<Trip, bool>, IUndoingAgent
        {
            public async Task<bool> ExecuteAsync(Trip order, AgentContext context, CancellationToken token)
            {
                await context.CallAsync("flight", Agents.Flights, order, call => call.Compensate(), token);
                await context.Effect("room", EffectClass.Keyed, order, hotel.BookAsync);
                return await context.CallAsync("pay", Agents.Bank, order, call => call.Pivot(), token);
            }

            public void Undo(UndoList undo) =>
                undo.Add("room", EffectClass.Idempotent, (booked, _, token) => hotel.CancelAsync(booked.Key, token));
        }

        public enum Verdict
        {
            Pay,
            Deny,
        }

        public static async Task PayAsync(AgentContract<Trip, bool> payer, Trip claim, AgentContext context, CancellationToken token)
        {
            await context.CallAsync("pay", payer, claim, plan => plan.Decision("claims", "Pay?", allow: Verdict.Pay), token);
        }

        public sealed record Claim(int Cents);

        public interface IClaimBank
        {
            Task<string> PayAsync(string key, int cents, CancellationToken cancellationToken);
        }

        public static async Task PayApprovedAsync(Claim claim, IClaimBank bank, AgentContext context)
        {
            var pay = new EffectTool("pay", EffectClass.Keyed) { Tier = "T1" };
            await context.Effect(pay, claim, (key, token) => bank.PayAsync(key, claim.Cents, token), decision: context.Decision);
        }
    }

    internal static class Operating
    {
        public static void Monitor(WebApplicationBuilder builder)
        {
            builder.AddCoordinationMonitor(monitor => monitor.Policy = "staff"); // one of the application's own policies
        }

        public static async Task StopAsync(IHost host)
        {
            var stops = host.Services.GetRequiredService<StopClient>();
            var stopped = await stops.StopAsync(StopTarget.Agent("refund"), by: "ana", note: "the bank books twice");
            await stops.ResumeAsync(stopped.Stop.Id, by: "ana");
        }

        public static void Measure(HostApplicationBuilder builder) =>
            builder
                .Services.AddOpenTelemetry()
                .ConfigureResource(resource => resource.AddService("refunds"))
                .WithTracing(tracing => tracing.AddSource("Coordination").AddOtlpExporter())
                .WithMetrics(metrics => metrics.AddMeter("Coordination").AddOtlpExporter());
    }

    internal static class Store
    {
        public static void OnServers(HostApplicationBuilder builder, string database)
        {
            builder.Services.AddPostgresStore(store => store.ConnectionString = database);
            builder.Services.AddDbContextFactory<Orders>(options => options.UseNpgsql(database));
            builder.Services.AddMassTransit(bus =>
            {
                bus.DisableUsageTelemetry();
                bus.AddCoordinationOutbox(outbox => outbox.UseBusOutbox());
                bus.AddConsumer<Warehouse>();
                bus.AddSagaStateMachine<OrderProcess, Order>().CoordinationRepository<Order, Orders>();
                bus.AddCoordinationEndpoint("orders", (context, endpoint) => endpoint.ConfigureSaga<Order>(context));
                bus.AddCoordinationEndpoint("warehouse", (context, endpoint) => endpoint.ConfigureConsumer<Warehouse>(context));
                bus.UsingRabbitMq((_, rabbit) => rabbit.Host(new Uri("amqp://guest:guest@localhost:5672/")));
            });
        }

        public sealed record Pack(Guid OrderId);

        public sealed class Warehouse : IConsumer<Pack>
        {
            public Task Consume(ConsumeContext<Pack> context) => Task.CompletedTask;
        }

        public sealed class Order : SagaStateMachineInstance
        {
            public Guid CorrelationId { get; set; }
            public int Version { get; set; }
            public string CurrentState { get; set; } = "";
        }

        public sealed class OrderProcess : MassTransitStateMachine<Order>;

        public sealed class Orders(DbContextOptions<Orders> options) : ModuleDbContext(options)
        {
            protected override void DefineModel(ModelBuilder model) =>
                model.Entity<Order>().ToTable("orders").HasKey(order => order.CorrelationId);
        }
    }

    public sealed record Purchase(Guid Id);

    public abstract class Bank
    {
        public abstract Task<string> RefundAsync(string key, Purchase order, CancellationToken cancellationToken);

        public abstract Task<string> PayAsync(string key, string order, long cents, CancellationToken cancellationToken);
    }
}
