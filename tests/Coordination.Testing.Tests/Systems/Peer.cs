using System.Net;
using System.Net.Sockets;

namespace Coordination.Testing.Tests.Systems;

/// <summary>The test's end of the connection that <c>peer.py</c> opens. It shows on every system whether that process lives.</summary>
internal sealed class Peer : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private Socket? socket;

    public Peer() => listener.Start();

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    public async Task StartedAsync() => socket = await listener.AcceptSocketAsync().WaitAsync(Timeout);

    public void LetPay() => socket!.Send([1]);

    public async Task EndedAsync()
    {
        try
        {
            (await socket!.ReceiveAsync(new byte[1]).WaitAsync(Timeout)).ShouldBe(0);
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            // Windows resets the connections of a killed process.
        }
    }

    public void Dispose()
    {
        socket?.Dispose();
        listener.Dispose();
    }
}
