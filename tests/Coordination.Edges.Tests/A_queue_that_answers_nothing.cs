using System.Diagnostics;
using Coordination.Testing;

namespace Coordination.Edges.Tests;

/// <summary>One queue of a sound broker hangs, as after a crash while it was made. It holds up what is for it, and nothing else.</summary>
[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class A_queue_that_answers_nothing(OwnBroker own) : IClassFixture<OwnBroker>
{
    private const string Silent = "edge-silent";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    // The broker reads no more from a connection that has sent 400 messages to a channel that hangs.
    [Theory]
    [InlineData(3)]
    [InlineData(1_000)]
    public async Task Holds_up_no_message_for_another_queue_and_gets_its_own_later(int waiting)
    {
        var broker = await own.Server.NewVirtualHostAsync(Ct);
        await using var letters = await Letters.OpenAsync(broker);
        await letters.DeclareAsync(Silent, new() { ["x-queue-type"] = "quorum" });
        await letters.BindAsync(Silent);
        await using var desk = await OpenAsync(broker);
        await TellAsync(broker, Silent, "suspend");

        await desk.AcceptAsync(Enumerable.Range(0, waiting).Select(_ => desk.Message(Guid.CreateVersion7(), Silent)));
        await Eventually.Until(
            async () => await LeftAsync(desk, "last_error LIKE '%no confirmation%'") > 0,
            EndpointHost.Soon,
            "a try to end",
            Ct
        );
        await desk.AcceptAsync(Enumerable.Range(0, 20).Select(_ => desk.Message(Guid.CreateVersion7())));

        // The channel of the silent queue hangs for 65 s with each message.
        await Eventually.Until(async () => await desk.EffectCountAsync() == 20, EndpointHost.Soon, "the others to be handled", Ct);
        await TellAsync(broker, Silent, "resume");
        await Eventually.Until(async () => await LeftAsync(desk, "true") == 0, 2 * EndpointHost.Soon, "all to leave", Ct);
        (await letters.CountAsync(Silent)).ShouldBeGreaterThanOrEqualTo((uint)waiting);
        (await desk.ParkedAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Does_not_keep_its_process_from_stopping()
    {
        var broker = await own.Server.NewVirtualHostAsync(Ct);
        var desk = await OpenAsync(broker);
        await TellAsync(broker, EndpointHost.Endpoint, "suspend");

        var stopping = Stopwatch.StartNew();
        await desk.DisposeAsync();

        // A container is killed 30 s after it was asked to stop.
        stopping.Elapsed.ShouldBeLessThan(TimeSpan.FromSeconds(15));
        await TellAsync(broker, EndpointHost.Endpoint, "resume");
    }

    private static async Task<EndpointHost> OpenAsync(Uri broker)
    {
        var desk = await EndpointHost.OpenAsync(broker.ToString(), await (await TestServers.Postgres(Ct)).NewInstallationAsync(Ct));
        await Eventually.Until(() => EndpointHost.IsConsumedAsync(broker, Ct), EndpointHost.Soon, "the endpoint to receive", Ct);
        return desk;
    }

    private static async Task<int> LeftAsync(EndpointHost desk, string condition) =>
        (await desk.QueryAsync($"SELECT count(*)::int FROM coordination.outbox WHERE {condition}", row => row.GetInt32(0)))[0];

    /// <summary>Suspends or resumes the broker's process of a quorum queue.</summary>
    private Task<string> TellAsync(Uri broker, string queue, string what) =>
        own.Server.Ctl(
            "eval",
            $"{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<\"{broker.AbsolutePath[1..]}\">>, queue, <<\"{queue}\">>)), "
                + $"sys:{what}(amqqueue:get_pid(Q))."
        );
}
