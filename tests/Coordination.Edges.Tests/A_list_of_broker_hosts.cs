using System.Net;
using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.Edges.Tests;

/// <summary>An address that names several nodes of a cluster.</summary>
[Trait("needs", "servers")]
public sealed class A_list_of_broker_hosts
{
    [Fact]
    public async Task May_have_IPv6_addresses()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var away = new TcpProxy(broker.Host, broker.Port, IPAddress.IPv6Loopback);
        await using var node = new TcpProxy(broker.Host, broker.Port, IPAddress.IPv6Loopback);
        away.Cut();
        var address = $"amqp://{broker.UserInfo}@[::1]:{away.Port},[::1]:{node.Port}{broker.AbsolutePath}";
        await using var desk = await EndpointHost.OpenAsync(address, database);

        await desk.AcceptAsync(desk.Message(Guid.CreateVersion7()));

        await Eventually.Until(async () => await desk.EffectCountAsync() == 1, EndpointHost.Soon, "the message to be handled", ct);
    }

    [Fact]
    public async Task Leads_past_a_host_that_is_away_and_keeps_the_password_out_of_the_log()
    {
        var ct = TestContext.Current.CancellationToken;
        var rabbit = await TestServers.Rabbit(ct);
        var broker = await rabbit.NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        var user = await rabbit.NewUserAsync(broker, "desk", configure: ".*", write: ".*", read: ".*", ct);
        var password = user.UserInfo.Split(':')[1];
        var address = $"amqp://{user.UserInfo}@127.0.0.1:{FreePort.Next()},127.0.0.1:{broker.Port}{broker.AbsolutePath}";
        await using var desk = await EndpointHost.OpenAsync(address, database);
        var run = Guid.CreateVersion7();

        await desk.AcceptAsync(desk.Message(run));
        await Eventually.Until(
            async () => (await desk.EffectsAsync()).ContainsKey(run),
            EndpointHost.Soon,
            "the message to be handled",
            ct
        );
        // Now the broker throws the user out: what is logged about lost and refused connections counts too.
        await rabbit.RemoveUserAsync(user, ct);
        await Eventually.Until(() => !desk.Get<IOutboxSender>().IsReady, EndpointHost.Soon, "the connection to be lost", ct);

        desk.Log.Lines.ShouldNotContain(line => line.Contains(password, StringComparison.Ordinal));
    }
}
