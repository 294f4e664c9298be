using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using MassTransit;

namespace Coordination.Edges.Tests;

/// <summary>One process, one message at a time, nothing handed over in memory: what goes back to the broker keeps its place.</summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class An_endpoint_that_keeps_order
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Handles_a_backlog_in_its_order_through_stops_and_starts()
    {
        var (broker, database, sent) = await BacklogAsync(600);

        for (var stop = 0; stop < 6; stop++)
        {
            await using var desk = await OpenAsync(broker, database);
            desk.Does(_ => Task.Delay(5, Ct));
            await Eventually.Until(
                async () => desk.Runs >= 10 || await desk.EffectCountAsync() == sent.Length,
                EndpointHost.Soon,
                "work",
                Ct
            );
        }

        await using var last = await OpenAsync(broker, database);
        (await AppliedAsync(last, sent)).ShouldBe(Enumerable.Range(0, sent.Length));
    }

    [Fact]
    public async Task Lets_nothing_overtake_a_message_that_can_be_neither_handled_nor_parked()
    {
        var (broker, database, _) = await BacklogAsync(0);
        await using var desk = await OpenAsync(broker, database);
        await desk.Get<IUnitOfWorkFactory>().ExecuteAsync(new Statement("ALTER TABLE coordination.dead_letter ADD CHECK (false)"), Ct);
        Guid[] sent = [.. Enumerable.Range(0, 200).Select(_ => Guid.NewGuid())];
        var failing = new ConcurrentDictionary<Guid, bool>(
            sent.Where((_, number) => number % 100 == 10).ToDictionary(run => run, _ => true)
        );
        desk.Does(message => failing.TryRemove(message.RunId, out _) ? throw new InvalidOperationException("Once.") : Task.CompletedTask);

        await PutAsync(broker, sent);

        (await AppliedAsync(desk, sent)).ShouldBe(Enumerable.Range(0, sent.Length));
        desk.Runs.ShouldBe(sent.Length + 2);
    }

    [Fact]
    public async Task Leaves_its_queue_to_others_while_another_endpoint_of_its_process_still_works()
    {
        var (broker, database, _) = await BacklogAsync(0);
        var (begun, ends) = (new TaskCompletionSource(), new TaskCompletionSource());
        var desk = await EndpointHost.OpenAsync(
            broker.ToString(),
            database,
            backbone => backbone.AddEndpoint("edge-slow", (_, endpoint) => endpoint.Consumer(() => new Slow(begun, ends.Task))),
            oneAtATime: true
        );
        await desk.AcceptAsync(desk.Message(Guid.NewGuid(), "edge-slow"));
        await begun.Task.WaitAsync(EndpointHost.Soon, Ct);
        await Eventually.Until(() => EndpointHost.IsConsumedAsync(broker, Ct), EndpointHost.Soon, "the endpoint to receive", Ct);

        var stopping = desk.DisposeAsync();

        // A handler has 20 s to end.
        await Eventually.Until(
            async () => !await EndpointHost.IsConsumedAsync(broker, Ct),
            TimeSpan.FromSeconds(15),
            "the queue to be left",
            Ct
        );
        ends.SetResult();
        await stopping;
    }

    [Fact]
    public async Task Keeps_the_order_through_a_stop_at_which_its_handler_takes_long()
    {
        var (broker, database, _) = await BacklogAsync(0);
        var ends = new TaskCompletionSource();
        var desk = await OpenAsync(broker, database);
        desk.Does(_ => ends.Task);
        Guid[] sent = [.. Enumerable.Range(0, 100).Select(_ => Guid.NewGuid())];
        await PutAsync(broker, sent);
        await Eventually.Until(() => desk.Runs == 1, EndpointHost.Soon, "the first to begin", Ct);

        var stopping = desk.DisposeAsync();
        await using var letters = await Letters.OpenAsync(broker);
        await Eventually.Until(async () => await letters.CountAsync(EndpointHost.Endpoint) == 99, TimeSpan.FromSeconds(15), "the rest", Ct);
        ends.SetResult();
        await stopping;

        await using var next = await OpenAsync(broker, database);
        (await AppliedAsync(next, sent)).ShouldBe(Enumerable.Range(0, sent.Length));
    }

    private sealed class Slow(TaskCompletionSource begun, Task ends) : IConsumer<StepProgress>
    {
        public Task Consume(ConsumeContext<StepProgress> context)
        {
            begun.TrySetResult();
            return ends;
        }
    }

    private static Task<EndpointHost> OpenAsync(Uri broker, string database) =>
        EndpointHost.OpenAsync(broker.ToString(), database, oneAtATime: true);

    private static async Task<(Uri Broker, string Database, Guid[] Sent)> BacklogAsync(int messages)
    {
        var broker = await (await TestServers.Rabbit(Ct)).NewVirtualHostAsync(Ct);
        var database = await (await TestServers.Postgres(Ct)).NewInstallationAsync(Ct);
        await using (await OpenAsync(broker, database))
        {
            await Eventually.Until(() => EndpointHost.IsConsumedAsync(broker, Ct), EndpointHost.Soon, "the queue", Ct);
        }

        Guid[] sent = [.. Enumerable.Range(0, messages).Select(_ => Guid.NewGuid())];
        await PutAsync(broker, sent);
        return (broker, database, sent);
    }

    private static async Task PutAsync(Uri broker, Guid[] runs)
    {
        await using var letters = await Letters.OpenAsync(broker);
        foreach (var run in runs)
        {
            await letters.PutAsync(run);
        }
    }

    /// <summary>The places of the messages among those sent, in the order of their effects.</summary>
    private static async Task<int[]> AppliedAsync(EndpointHost desk, Guid[] sent)
    {
        await Eventually.Until(async () => await desk.EffectCountAsync() >= sent.Length, 2 * EndpointHost.Soon, "all to be handled", Ct);
        return [.. await desk.QueryAsync("SELECT run FROM effects ORDER BY id", row => Array.IndexOf(sent, row.GetGuid(0)))];
    }
}
