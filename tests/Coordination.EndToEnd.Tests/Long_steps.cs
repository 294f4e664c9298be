using System.Globalization;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Coordination.EndToEnd.Tests;

/// <summary>Steps that run when the broker has long taken back every delivery that was not acknowledged.</summary>
[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class Long_steps
{
    private static readonly TimeSpan Ready = TimeSpan.FromSeconds(60);

    public sealed record Letter(string To);

    public sealed record Sent(int Number);

    private sealed class Work
    {
        public int Begun;
        public TaskCompletionSource Ends { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class SlowAgent(Work work) : IAgent<Letter, Sent>
    {
        public async Task<Sent> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken)
        {
            var number = Interlocked.Increment(ref work.Begun);
            await work.Ends.Task.WaitAsync(cancellationToken);
            return new Sent(number);
        }
    }

    [Fact, Trait("req", "WAL-08")]
    public Task A_step_that_outlasts_the_broker_s_acknowledgement_timeout_is_neither_delivered_nor_carried_out_again() =>
        OutlastAsync(acknowledgeWithin: 1_000, askedEvery: 500, TimeSpan.Zero);

    /// <summary>With the broker's own pause between two looks, a minute, and for COORDINATION_LONG_STEP_SECONDS if that is longer.</summary>
    [Fact, Trait("req", "WAL-08"), Trait("long", "step")]
    public Task A_step_of_minutes_is_neither_delivered_nor_carried_out_again() =>
        OutlastAsync(
            acknowledgeWithin: 60_000,
            askedEvery: 60_000,
            TimeSpan.FromSeconds(
                double.Parse(Environment.GetEnvironmentVariable("COORDINATION_LONG_STEP_SECONDS") ?? "0", CultureInfo.InvariantCulture)
            )
        );

    private static async Task OutlastAsync(int acknowledgeWithin, int askedEvery, TimeSpan atLeast)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(ct);
        // For the whole node and before anybody connects: a policy for it is younger than the oldest broker this runs on.
        await rabbit.Ctl(
            "eval",
            $"application:set_env(rabbit, consumer_timeout, {acknowledgeWithin}), application:set_env(rabbit, channel_tick_interval, {askedEvery}), "
                + "application:set_env(rabbit, quorum_tick_interval, 200)."
        );
        var work = new Work();
        using var host = await StartAsync(rabbit.Amqp, work, ct);
        var runs = host.Services.GetRequiredService<RunClient>();
        var limit = atLeast + (3 * TimeSpan.FromMilliseconds(acknowledgeWithin + askedEvery)) + Ready;
        var run = await runs.SubmitAsync(
            Plan.Named("long").Step("slow", "slow", new Letter("a"), timeout: limit).Build(),
            cancellationToken: ct
        );
        await Eventually.Until(() => work.Begun == 1, Ready, "the step to begin", ct);
        var since = TimeProvider.System.GetTimestamp();

        await KeepUntilTakenBackAsync(rabbit.Amqp, limit, ct);
        await Eventually.Until(() => TimeProvider.System.GetElapsedTime(since) >= atLeast, limit, "the step to be long enough", ct);

        // What has left the queue cannot be delivered again.
        (await rabbit.Ctl("-q", "list_queues", "--no-table-headers", "name", "messages"))
            .Split('\n', StringSplitOptions.TrimEntries)
            .ShouldContain($"{Wire.AgentEndpoint("slow")}\t0");
        work.Ends.SetResult();
        (await runs.WaitAsync(run, Ready, ct)).Status.ShouldBe("completed");
        work.Begun.ShouldBe(1);
        (await host.Services.GetRequiredService<IDeadLetters>().ListAsync(null, null, 10, ct)).ShouldBeEmpty();
        await host.StopAsync(ct);
    }

    /// <summary>Takes a message, never acknowledges it, and returns when the broker has put it back into its queue.</summary>
    private static async Task KeepUntilTakenBackAsync(Uri amqp, TimeSpan limit, CancellationToken ct)
    {
        const string queue = "kept";
        await using var connection = await new ConnectionFactory { Uri = amqp }.CreateConnectionAsync(ct);
        await using var keeper = await connection.CreateChannelAsync(cancellationToken: ct);
        await using var onlooker = await connection.CreateChannelAsync(cancellationToken: ct);
        await keeper.QueueDeclareAsync(
            queue,
            durable: true,
            exclusive: false,
            autoDelete: false,
            new Dictionary<string, object?> { ["x-queue-type"] = "quorum" },
            cancellationToken: ct
        );
        var taken = new TaskCompletionSource();
        var consumer = new AsyncEventingBasicConsumer(keeper);
        consumer.ReceivedAsync += (_, _) =>
        {
            taken.TrySetResult();
            return Task.CompletedTask;
        };
        await keeper.BasicConsumeAsync(queue, autoAck: false, consumer, ct);
        await onlooker.BasicPublishAsync("", queue, ReadOnlyMemory<byte>.Empty, ct);
        await taken.Task.WaitAsync(Ready, ct);
        await Eventually.Until(
            async () => await onlooker.MessageCountAsync(queue, ct) == 1,
            limit,
            "the broker to take back what is not acknowledged",
            ct
        );
    }

    private static async Task<IHost> StartAsync(Uri amqp, Work work, CancellationToken ct)
    {
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(work);
        builder.Services.AddCoordination(backbone =>
            backbone.UseRabbitMq(amqp.ToString()).UsePostgres(database).AddRuns(runs => runs.AgentTypes.Add("slow"))
        );
        builder.Services.AddAgent<SlowAgent>("slow");
        // As between two processes: every order travels through the broker.
        builder.Services.Configure<OutboxOptions>(outbox => outbox.HandOver = false);
        var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: ct);
        await host.StartAsync(ct);
        return host;
    }
}
