using System.Net;
using System.Net.Sockets;
using Coordination.TestHost;
using Coordination.Testing.Providers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Models;

/// <summary>A program on a test host that replays as production does, without checks. A relay counts the bytes that the program sends.</summary>
internal sealed class MeteredHost : IAsyncDisposable
{
    private readonly TcpListener relay = new(IPAddress.Loopback, 0);
    private Child process = null!;
    private ProgramConnection program = null!;
    private long sent;

    private MeteredHost(ScriptedProvider provider) => Provider = provider;

    public ScriptedProvider Provider { get; }

    public CoordinationTestHost Test { get; private set; } = null!;

    public long BytesSent => Interlocked.Read(ref sent);

    public static async Task<MeteredHost> StartAsync(string[] command, Func<ModelRequest, Reply> script)
    {
        var host = new MeteredHost(ScriptedProvider.Start(script));
        var (token, listening) = ($"{Guid.NewGuid()}", new TaskCompletionSource<IPEndPoint>());
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        var opening = ProgramConnection.OpenAsync(new GatewayOptions { Token = token, Listening = listening.SetResult }, limit.Token);
        host.relay.Start();
        _ = host.RelayAsync(await listening.Task);
        host.process = new(command, (GatewayOptions.AddressVariable, $"{host.relay.LocalEndpoint}"), (GatewayOptions.TokenVariable, token));
        host.program = await opening;
        var variables = new Dictionary<string, string>
        {
            ["COORDINATION_MODEL_MAIN_URL"] = $"{host.Provider.Endpoint}",
            ["COORDINATION_MODEL_MAIN_KEY"] = "main-key",
        };
        host.Test = await CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(new ModelBackends(variables)).AddRemoteAgents(host.program),
            new TestHostOptions
            {
                Timeout = TimeSpan.FromSeconds(40),
                Defaults = "0.7",
                ReplayEveryStep = false,
            },
            limit.Token
        );
        return host;
    }

    public async ValueTask DisposeAsync()
    {
        await Test.DisposeAsync();
        await program.DisposeAsync();
        await Provider.DisposeAsync();
        process.Dispose();
        relay.Dispose();
    }

    private async Task RelayAsync(IPEndPoint address)
    {
        using var fromProgram = await relay.AcceptTcpClientAsync();
        using var toGateway = new TcpClient { NoDelay = true };
        fromProgram.NoDelay = true;
        await toGateway.ConnectAsync(address);
        await Task.WhenAny(toGateway.GetStream().CopyToAsync(fromProgram.GetStream()), CountAsync());

        async Task CountAsync()
        {
            var buffer = new byte[65_536];
            while (await fromProgram.GetStream().ReadAsync(buffer) is > 0 and var count)
            {
                Interlocked.Add(ref sent, count);
                await toGateway.GetStream().WriteAsync(buffer.AsMemory(0, count));
            }
        }
    }
}
