using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Coordination.Gateway.Tests;

/// <summary>The systems that a program's agents call. Each connection carries one line with a JSON list of strings, and one with the JSON answer.</summary>
internal sealed class Outside : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly Func<string[], Task<string?>> answer;

    public Outside(Func<string[], Task<string?>> answer)
    {
        this.answer = answer;
        listener.Start();
        _ = Task.Run(AcceptAsync);
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    /// <summary>Calls the systems as a program does.</summary>
    public static async Task<string?> CallAsync(int port, params string[] request)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        await client.GetStream().WriteAsync((byte[])[.. JsonSerializer.SerializeToUtf8Bytes(request), (byte)'\n']);
        return await JsonSerializer.DeserializeAsync<string>(client.GetStream());
    }

    /// <summary>The same for code that cannot await.</summary>
    public static string? Call(int port, params string[] request)
    {
        using var client = new TcpClient();
        client.Connect(IPAddress.Loopback, port);
        client.GetStream().Write([.. JsonSerializer.SerializeToUtf8Bytes(request), (byte)'\n']);
        return JsonSerializer.Deserialize<string>(client.GetStream());
    }

    public void Dispose() => listener.Dispose();

    /// <summary>Fails when the listener is disposed.</summary>
    private async Task AcceptAsync()
    {
        while (true)
            _ = AnswerAsync(await listener.AcceptSocketAsync());
    }

    /// <summary>Fails when the caller has gone.</summary>
    private async Task AnswerAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var reader = new StreamReader(stream);
        if (await reader.ReadLineAsync() is not { } line)
            return;
        byte[] reply = [.. JsonSerializer.SerializeToUtf8Bytes(await answer(JsonSerializer.Deserialize<string[]>(line)!)), (byte)'\n'];
        await stream.WriteAsync(reply);
    }
}
