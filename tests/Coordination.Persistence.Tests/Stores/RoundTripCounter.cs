using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Coordination.Persistence.Tests;

/// <summary>Stands between a client and its server and counts round trips: times that the client speaks after the server has answered.</summary>
internal sealed class RoundTripCounter : IAsyncDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource ending = new();
    private readonly (string Host, int Port) target;
    private readonly Lock gate = new();
    private readonly List<StringBuilder> requests = [];

    public RoundTripCounter(string host, int port)
    {
        target = (host, port);
        listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    /// <summary>Counts all round trips during the work. Use it only for a client without background services.</summary>
    public async Task<int> CountAsync(Func<Task> work) => (await RecordAsync(work)).Count;

    /// <summary>Returns what the client sent in each round trip during the work, decoded as Latin-1.</summary>
    public async Task<IReadOnlyList<string>> RecordAsync(Func<Task> work)
    {
        int first;
        lock (gate)
        {
            first = requests.Count;
        }

        await work();
        lock (gate)
        {
            return [.. requests.Skip(first).Select(request => request.ToString())];
        }
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync();
        listener.Dispose();
        ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = ServeAsync(await listener.AcceptTcpClientAsync(ending.Token));
            }
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException or SocketException)
        {
            // The test has ended.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(target.Host, target.Port, ending.Token);
        var answered = true;
        var request = new StringBuilder();
        await Task.WhenAny(
            CopyAsync(
                client.GetStream(),
                server.GetStream(),
                sent =>
                {
                    lock (gate)
                    {
                        if (answered)
                        {
                            answered = false;
                            request = new StringBuilder();
                            requests.Add(request);
                        }

                        request.Append(Encoding.Latin1.GetString(sent.Span));
                    }
                }
            ),
            CopyAsync(server.GetStream(), client.GetStream(), _ => answered = true)
        );
        client.Dispose();
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to, Action<ReadOnlyMemory<byte>> passed)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReadAsync(buffer, ending.Token) is > 0 and var length)
            {
                passed(buffer.AsMemory(0, length));
                await to.WriteAsync(buffer.AsMemory(0, length), ending.Token);
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // One side has ended.
        }
    }
}
