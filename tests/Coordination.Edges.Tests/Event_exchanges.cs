using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using RabbitMQ.Client;

namespace Coordination.Edges.Tests;

/// <summary>The broker logs an error whenever it is asked for an exchange that does not exist.</summary>
[Trait("needs", "servers")]
public sealed class Event_exchanges : IAsyncLifetime
{
    private static readonly string[] Own =
    [
        .. MessageRights
            .All.Where(right => right.Receiver == MessageReceiver.Everyone)
            .Select(right => Wire.EventExchange(right.Contract.Name, right.Contract.Major)),
    ];

    private RabbitServer rabbit = null!;
    private Uri broker = null!;
    private string database = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        rabbit = await TestServers.Rabbit(Ct);
        broker = await rabbit.NewVirtualHostAsync(Ct);
        database = await (await TestServers.Postgres(Ct)).NewInstallationAsync(Ct);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Of_the_host_are_declared_by_it_unless_a_subscriber_was_first()
    {
        await using var connection = await new ConnectionFactory { Uri = broker }.CreateConnectionAsync(Ct);
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Ct);
        await channel.ExchangeDeclareAsync(Own[0], ExchangeType.Topic, durable: true, cancellationToken: Ct);
        var queue = (await channel.QueueDeclareAsync(cancellationToken: Ct)).QueueName;
        await channel.QueueBindAsync(queue, Own[0], "#", cancellationToken: Ct);

        await using var host = await HostAsync(await ShippedRights.NewUserAsync(rabbit, broker, ShippedRights.Host, Ct));

        Own.ShouldBeSubsetOf((await rabbit.NamesAsync(broker, Ct)).Exchanges);
        // As MassTransit declares it.
        await channel.ExchangeDeclareAsync(Own[1], ExchangeType.Fanout, durable: true, cancellationToken: Ct);
        await host.AcceptAsync(Event(host, Own[0]));
        await Eventually.Until(async () => await channel.MessageCountAsync(queue, Ct) == 1, EndpointHost.Soon, "the event", Ct);
    }

    [Fact]
    public async Task That_the_host_may_not_declare_do_not_hold_it_up()
    {
        await using var host = await HostAsync(await rabbit.NewUserAsync(broker, "host", "^coordination-", ".*", ".*", Ct));

        await host.AcceptAsync(Event(host, Own[0]), host.Message(Guid.CreateVersion7(), Wire.RunsEndpoint));

        await Eventually.Until(
            async () => await host.EffectCountAsync() == 1 && await IsSentAsync(host),
            EndpointHost.Soon,
            "both to be sent",
            Ct
        );
        (await host.ParkedAsync()).ShouldBeEmpty();
        host.Log.Lines.Count(line => line.Contains("may not declare", StringComparison.Ordinal)).ShouldBe(1);
    }

    [Fact]
    public async Task That_a_worker_may_not_write_to_get_their_events_from_a_host()
    {
        await using var letters = await Letters.OpenAsync(broker);
        await letters.DeclareAsync(Own[0]);
        await letters.BindAsync(Own[0]);
        var agent = await ShippedRights.NewUserAsync(rabbit, broker, ShippedRights.Agent, Ct);
        await using var worker = await EndpointHost.OpenAsync(
            agent.ToString(),
            database,
            outbox: o => o.MaxAttempts = 1,
            endpoint: "agent-edge"
        );

        await worker.AcceptAsync(Event(worker, Own[0]));
        await Eventually.Until(
            async () => (await worker.QueryAsync("SELECT 1 FROM coordination.outbox WHERE last_error IS NULL", _ => true)).Count == 0,
            EndpointHost.Soon,
            "the refusal",
            Ct
        );

        (await worker.ParkedAsync()).ShouldBeEmpty();
        await using var host = await HostAsync(broker);
        await Eventually.Until(async () => await letters.CountAsync(Own[0]) == 1, EndpointHost.Soon, "the event", Ct);
    }

    private Task<EndpointHost> HostAsync(Uri address) => EndpointHost.OpenAsync(address.ToString(), database, endpoint: Wire.RunsEndpoint);

    private static OutgoingMessage Event(EndpointHost desk, string exchange) =>
        desk.Message(Guid.CreateVersion7(), exchange) with
        {
            Mandatory = false,
        };

    private static async Task<bool> IsSentAsync(EndpointHost desk) =>
        (await desk.QueryAsync("SELECT 1 FROM coordination.outbox", _ => true)).Count == 0;
}
