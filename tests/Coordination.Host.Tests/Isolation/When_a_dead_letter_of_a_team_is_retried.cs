using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;
using RabbitMQ.Client;

namespace Coordination.Host.Tests.Isolation;

/// <summary>The host publishes a retried message under its own broker user. The message still has only the rights of its author.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
public sealed class When_a_dead_letter_of_a_team_is_retried(Intruders intruders)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TeamInstallation TeamInstallation => intruders.TeamInstallation;

    [Fact]
    public async Task A_binding_from_the_team_s_exchange_does_not_make_it_the_host_s_message()
    {
        var (run, exchange) = (await intruders.VictimAsync(), Wire.AgentEndpoint("far-idle"));
        await using var connection = await TeamInstallation.ConnectAsync("far");
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        await channel.ExchangeDeclareAsync(exchange, ExchangeType.Fanout, durable: true, cancellationToken: Cancel);
        await channel.ExchangeBindAsync(Wire.RunsEndpoint, exchange, "", cancellationToken: Cancel);
        var (forged, fromHost) = (Intruders.Cancellation(run, exchange), Intruders.Cancellation(run, exchange));

        await intruders.ParkAsync("far", forged);
        await intruders.RetryAsync(forged);
        // A host of the last release retries without naming the author.
        await TeamInstallation.SendAsync(TeamInstallation.Virtual, fromHost);

        await ShouldBeParkedTwiceAsync(forged, ReasonCode.SenderMismatch);
        await ShouldBeParkedTwiceAsync(fromHost, ReasonCode.SenderMismatch);
        await channel.ExchangeUnbindAsync(Wire.RunsEndpoint, exchange, "", cancellationToken: Cancel);
        await intruders.ShouldCompleteAsync(run);
    }

    [Fact]
    public async Task A_dead_letter_exchange_of_the_team_s_queue_does_not_either()
    {
        var (run, queue) = (await intruders.VictimAsync(), Wire.AgentEndpoint("near-idle"));
        await using var connection = await TeamInstallation.ConnectAsync("near");
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        var arguments = new Dictionary<string, object?> { ["x-dead-letter-exchange"] = Wire.RunsEndpoint, ["x-message-ttl"] = 0 };
        await channel.ExchangeDeclareAsync(queue, ExchangeType.Fanout, durable: true, cancellationToken: Cancel);
        await channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, arguments, cancellationToken: Cancel);
        await channel.QueueBindAsync(queue, queue, "", cancellationToken: Cancel);
        var fromHost = Intruders.Cancellation(run, queue);

        await TeamInstallation.SendAsync(TeamInstallation.Virtual, fromHost);

        await ShouldBeParkedTwiceAsync(fromHost, ReasonCode.SenderMismatch);
        await channel.QueueDeleteAsync(queue, cancellationToken: Cancel);
        await intruders.ShouldCompleteAsync(run);
    }

    [Fact]
    public async Task A_message_that_the_team_sent_without_a_user_stays_anonymous()
    {
        var run = await intruders.VictimAsync();
        var message = Team.SentBy(TeamInstallation.Logins["desk"].Name, Intruders.Cancellation(run));
        await using var connection = await TeamInstallation.ConnectAsync("far");
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        var properties = new BasicProperties
        {
            ContentType = "application/json",
            MessageId = message.MessageId.ToString(),
            Headers = message.Headers.ToDictionary(pair => pair.Key, pair => (object?)pair.Value, StringComparer.Ordinal),
        };

        await channel.BasicPublishAsync(Wire.RunsEndpoint, "", mandatory: true, properties, message.Body, Cancel);

        await ShouldBeParkedTwiceAsync(message, ReasonCode.UnregisteredSender);
        await intruders.ShouldCompleteAsync(run);
    }

    [Fact]
    public async Task An_event_that_the_team_forged_reaches_no_subscriber()
    {
        var (run, events) = (Guid.CreateVersion7(), $"events-{Guid.NewGuid():N}");
        await using var connection = await TeamInstallation.ConnectAsync(TeamInstallation.Virtual);
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        await channel.ExchangeDeclareAsync(events, ExchangeType.Fanout, cancellationToken: Cancel);
        var subscriber = (await channel.QueueDeclareAsync(cancellationToken: Cancel)).QueueName;
        await channel.QueueBindAsync(subscriber, events, "", cancellationToken: Cancel);
        var forged = Intruders.Cancellation(run, events);

        // A running program of the team could claim the row before the host, and postpone it each time the broker refuses it.
        await TeamInstallation.AddAsync("absent", "--agents", "absent-work", "--tenant", Intruders.TenantOf("far"));
        await TeamInstallation.StoreAsync("absent", forged);

        await ShouldBeParkedTwiceAsync(forged, ReasonCode.SenderMismatch);
        (await channel.BasicGetAsync(subscriber, autoAck: true, Cancel)).ShouldBeNull();
    }

    [Fact]
    public async Task The_next_owner_of_the_agent_type_neither_reads_nor_follows_it()
    {
        await TeamInstallation.AddAsync("first", "--agents", "moved");
        var forged = Order(Guid.CreateVersion7(), "moved");
        await intruders.ParkAsync("first", forged);
        (
            await TeamInstallation.TypeAsync("remove", TeamInstallation.NameOf("first"), "--management", TeamInstallation.Management)
        ).ExitCode.ShouldBe(0);
        TeamInstallation.Logins.Remove("first");
        await TeamInstallation.AddAsync("heir", "--agents", "moved");
        await TeamInstallation.StartAsync("heir", "moved");
        await intruders.UntilAsync("SELECT '' FROM coordination.agent_type WHERE agent_type = 'moved'");

        (await intruders.As("heir").ReadAsync("SELECT reason FROM coordination.dead_letter")).ShouldBeEmpty();
        await intruders.RetryAsync(forged);

        var letter = await ParkedAsync(forged);
        letter.Reason.ShouldBe(ReasonCode.SenderMismatch);
        letter.Detail.ShouldContain(TeamInstallation.NameOf("first"));
    }

    [Fact]
    public async Task A_command_of_the_host_that_the_team_s_worker_parked_is_carried_out()
    {
        await TeamInstallation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        var run = await TeamInstallation.Shop.SubmitAsync(
            Plan.Named("parked").Step("one", TeamInstallation.Vacant, new TeamInstallation.Parcel(1)),
            null,
            Cancel
        );
        await intruders.UntilAsync($"SELECT '' FROM coordination.run_history WHERE run_id = '{run}' AND type = 'step-dispatched'");
        await intruders.Owner.ReadAsync($"DELETE FROM coordination.outbox WHERE group_id = '{run}' AND token IS NULL");
        var command = Order(run, TeamInstallation.Vacant);
        await intruders.ParkAsync("green", command);
        await TeamInstallation.StartAsync("green", TeamInstallation.Vacant);
        await intruders.UntilAsync($"SELECT '' FROM coordination.agent_type WHERE agent_type = '{TeamInstallation.Vacant}'");

        await intruders.RetryAsync(command);

        await intruders.UntilAsync($"SELECT '' FROM coordination.inbox WHERE message_id = '{command.MessageId}'");
        await intruders.ShouldCompleteAsync(run);
    }

    [Fact]
    public async Task A_forged_header_puts_the_blame_on_no_other_team()
    {
        var desk = TeamInstallation.Logins["desk"].Name;
        var sent = Team.With(Intruders.Result(Guid.CreateVersion7(), "one"), Team.AuthorHeader, desk);
        var parked = Team.SentBy(desk, Order(Guid.CreateVersion7(), "far-work"));

        await TeamInstallation.SendAsync("far", sent);
        await intruders.ParkAsync("far", parked);
        await intruders.RetryAsync(parked);

        foreach (var letter in (DeadLetter[])[await ParkedAsync(sent), await ParkedAsync(parked)])
            $"{letter.Detail} {string.Join(' ', letter.Message.Headers.Values)}".ShouldNotContain(TeamInstallation.NameOf("desk"));
    }

    private static OutgoingMessage Order(Guid run, string agentType) =>
        TeamInstallation.Message(
            Wire.AgentEndpoint(agentType),
            new ExecuteStep
            {
                RunId = run,
                StepId = "one",
                Attempt = 1,
                AgentType = agentType,
                Input = JsonSerializer.SerializeToElement(new TeamInstallation.Parcel(1), JsonSerializerOptions.Web),
                TimeoutMs = 60_000,
            },
            run
        );

    private async Task ShouldBeParkedTwiceAsync(OutgoingMessage message, string reason)
    {
        (await ParkedAsync(message)).Reason.ShouldBe(reason);
        await intruders.RetryAsync(message);
        (await ParkedAsync(message)).Reason.ShouldBe(reason);
    }

    private async Task<DeadLetter> ParkedAsync(OutgoingMessage message)
    {
        await intruders.UntilAsync($"SELECT '' FROM coordination.dead_letter WHERE message_id = '{message.MessageId}' AND state = 'open'");
        return await TeamInstallation.ParkedAsync(message);
    }
}
