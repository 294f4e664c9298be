using Coordination.Testing;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Edges.Tests;

/// <summary>What the files of deploy/rabbitmq bring about.</summary>
[Trait("needs", "servers")]
[Trait("needs", "containers")]
[Trait("run", "alone")]
[Trait("kind", "security")]
[Trait("tier", "wide")]
public sealed class Shipped_broker_settings(ShippedBroker shipped) : IClassFixture<ShippedBroker>
{
    private const string Agent = "coordination-agent";

    [Theory]
    [InlineData("element(2, application:get_env(rabbit, max_message_size)).", "1048576")]
    [InlineData("element(2, application:get_env(rabbit, consumer_timeout)).", "1800000")]
    [InlineData("element(2, application:get_env(rabbit, heartbeat)).", "10")]
    [InlineData("net_kernel:get_net_ticktime().", "15")]
    public async Task Are_in_force(string asked, string expected) =>
        (await shipped.CtlAsync("-q", "eval", asked)).Trim().ShouldBe(expected);

    [Fact]
    public async Task Dead_letter_at_least_once()
    {
        var policies = await shipped.CtlAsync("-q", "list_policies", "--vhost", "coordination");

        policies.ShouldContain("at-least-once");
        policies.ShouldContain("quorum_queues");
    }

    [Fact]
    public async Task Let_an_agent_do_its_work_and_answer_the_host()
    {
        var ct = TestContext.Current.CancellationToken;
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var desk = await EndpointHost.OpenAsync(shipped.Address(Agent).ToString(), database, endpoint: "agent-edge");
        var run = Guid.CreateVersion7();

        await DeclareAsync("coordination-runs");

        await desk.AcceptAsync(desk.Message(run, "agent-edge"), desk.Message(run, "coordination-runs"));

        await Eventually.Until(async () => (await desk.EffectsAsync()).ContainsKey(run), EndpointHost.Soon, "the agent's work", ct);
        await Eventually.Until(
            async () => (await desk.QueryAsync("SELECT count(*)::int FROM coordination.outbox", row => row.GetInt32(0)))[0] == 0,
            EndpointHost.Soon,
            "the answer to be with the host",
            ct
        );
        var queues = await shipped.CtlAsync(
            "-q",
            "list_queues",
            "--vhost",
            "coordination",
            "name",
            "type",
            "effective_policy_definition",
            "arguments"
        );
        var own = queues.Split('\n').Single(line => line.StartsWith("agent-edge\t", StringComparison.Ordinal));
        own.ShouldContain("quorum");
        own.ShouldContain("reject-publish");
        own.ShouldContain("at-least-once");
    }

    [Theory]
    [InlineData("events-letters")]
    [InlineData("Claims.Contracts:ClaimFinished")]
    public async Task Let_the_host_publish_domain_events(string exchange)
    {
        await DeclareAsync(exchange);
        await using var host = await shipped.ConnectAsync("coordination-host");
        await using var channel = await host.CreateChannelAsync(
            new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true)
        );

        await Should.NotThrowAsync(() => channel.BasicPublishAsync(exchange, "", new byte[1]).AsTask());
    }

    /// <summary>All agents are one user of the broker. It is kept from what is the host's, and not from what is another agent's.</summary>
    [Theory]
    [InlineData("agent-somebody-else", "read, write, delete")]
    [InlineData("coordination-runs", "write")]
    [InlineData("coordination-ballots", "write")]
    [InlineData("coordination-registry", "write")]
    [InlineData("coordination.run-completed.v1", "")]
    [InlineData("dead-letters", "")]
    public async Task Keep_agents_from_the_queues_of_the_host_and_not_from_each_other_s(string queue, string allowed)
    {
        await DeclareAsync(queue);
        await using var agent = await shipped.ConnectAsync(Agent);
        var confirmed = new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);
        var may = new List<string>();
        await TryAsync("read", channel => channel.BasicGetAsync(queue, autoAck: true));
        await TryAsync("write", channel => channel.BasicPublishAsync(queue, "", new byte[1]).AsTask());
        await TryAsync("delete", channel => channel.QueueDeleteAsync(queue));

        string.Join(", ", may).ShouldBe(allowed);

        async Task TryAsync(string what, Func<IChannel, Task> act)
        {
            await using var channel = await agent.CreateChannelAsync(confirmed);
            try
            {
                await act(channel);
                may.Add(what);
            }
            catch (OperationInterruptedException refused) when (refused.ShutdownReason?.ReplyCode == 403)
            {
                // Not allowed.
            }
        }
    }

    /// <summary>As it is once its owner has been there.</summary>
    private async Task DeclareAsync(string queue)
    {
        await using var admin = await shipped.ConnectAsync("admin");
        await using var channel = await admin.CreateChannelAsync();
        await channel.ExchangeDeclareAsync(queue, ExchangeType.Fanout, durable: true);
        // The dead letters' are the broker's own.
        if (queue != "dead-letters")
        {
            await channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false);
            await channel.QueueBindAsync(queue, queue, "");
        }
    }
}
