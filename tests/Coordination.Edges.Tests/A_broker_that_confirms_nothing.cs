using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.Edges.Tests;

/// <summary>A destination without a majority keeps its connections and answers nothing: that is no refusal.</summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_broker_that_confirms_nothing
{
    [Fact]
    public async Task Keeps_messages_waiting_for_longer_than_all_their_tries_and_loses_none()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var silence = new TcpProxy(broker.Host, broker.Port);
        await using var desk = await EndpointHost.OpenAsync(
            silence.Through(broker).ToString(),
            database,
            outbox: options =>
            {
                options.MaxAttempts = 1;
                options.RetryDelay = TimeSpan.FromMilliseconds(50);
                options.PublishTimeout = TimeSpan.FromSeconds(1);
            },
            heartbeat: TimeSpan.FromSeconds(60)
        );
        await desk.AcceptAsync(desk.Message(Guid.CreateVersion7()));
        await Eventually.Until(async () => await desk.EffectCountAsync() == 1, EndpointHost.Soon, "the first message to be handled", ct);

        silence.Pause();
        var run = Guid.CreateVersion7();
        await desk.AcceptAsync(desk.Message(run));
        await Eventually.Until(
            async () =>
                (await desk.QueryAsync("SELECT coalesce(last_error, '') FROM coordination.outbox", row => row.GetString(0))).Any(error =>
                    error.StartsWith("The broker sent no confirmation", StringComparison.Ordinal)
                ),
            EndpointHost.Soon,
            "the first try to end",
            ct
        );
        (await desk.ParkedAsync()).ShouldBeEmpty();
        silence.Resume();

        await Eventually.Until(
            async () => (await desk.EffectsAsync()).ContainsKey(run),
            EndpointHost.Soon,
            "the message to be handled",
            ct
        );
        (await desk.EffectsAsync())[run].ShouldBe(1);
        (await desk.ParkedAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(60, "while the connection seems to be there")]
    [InlineData(1, "when the connection is lost")]
    public async Task Holds_up_nothing_that_another_program_stores_for_an_endpoint_here(int heartbeat, string when)
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var silence = new TcpProxy(broker.Host, broker.Port);
        await using var desk = await EndpointHost.OpenAsync(
            silence.Through(broker).ToString(),
            database,
            outbox: options => (options.HandOver, options.SweepBatch) = (true, 10),
            heartbeat: TimeSpan.FromSeconds(heartbeat)
        );
        // A worker: it sweeps the same table, has no such endpoint, and hears nothing from the broker either.
        await using var worker = await EndpointHost.OpenAsync(
            silence.Through(broker).ToString(),
            database,
            heartbeat: TimeSpan.FromSeconds(heartbeat),
            endpoint: "edge-worker"
        );
        using var program = EndpointHost.Program(broker.ToString(), database);
        silence.Pause();
        if (heartbeat == 1)
            await Eventually.Until(() => !desk.Get<IOutboxSender>().IsReady, EndpointHost.Soon, "the connection to be lost", ct);

        // More for others than may be under way without an answer.
        var others = Enumerable.Range(0, 300).Select(_ => desk.Message(Guid.CreateVersion7(), "elsewhere"));
        await EndpointHost.AcceptAsync(program, others);
        Guid[] runs = [.. Enumerable.Range(0, 30).Select(_ => Guid.CreateVersion7())];
        foreach (var run in runs)
            await EndpointHost.AcceptAsync(program, [desk.Message(run)]);

        // Those behind the 300 in their order would wait for thirty time-outs of a publish, 150 s.
        await Eventually.Until(async () => await desk.EffectCountAsync() >= runs.Length, EndpointHost.Soon, $"them {when}", ct);
        silence.Resume();
        (await desk.EffectsAsync()).Where(pair => runs.Contains(pair.Key)).Select(pair => pair.Value).ShouldBe(runs.Select(_ => 1));
    }
}
