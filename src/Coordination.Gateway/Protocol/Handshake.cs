using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>Waits for the program's <c>hello</c>. Any local process can connect, so a connection without the token is closed and changes nothing.</summary>
internal static class Handshake
{
    public const int Version = 2;
    private const int OldestVersion = 1;
    private const int MaxConnections = 32;
    private static readonly TimeSpan HelloTime = TimeSpan.FromSeconds(10);

    /// <exception cref="GatewayException">The program speaks another version of the protocol.</exception>
    public static async Task<(JsonLines Lines, JsonElement Hello)> AcceptAsync(
        TcpListener listener,
        string token,
        CancellationToken cancellationToken
    )
    {
        var (lines, hello) = await FirstHelloAsync(listener, token, cancellationToken);
        var spoken = hello.Value("protocol").GetRawText();
        if (int.TryParse(spoken, CultureInfo.InvariantCulture, out var version) && version is >= OldestVersion and <= Version)
        {
            return (lines, hello);
        }

        var mismatch =
            $"The program's SDK speaks version {Text.Bounded(spoken, 20)} of the gateway protocol, and this gateway versions {OldestVersion} to {Version}. Use an SDK and a tool of the same release.";
        lines.Send(Refusal(mismatch));
        await lines.DisposeAsync();
        throw new GatewayException(mismatch);
    }

    public static JsonObject Refusal(string message) => new() { ["type"] = "refused", ["message"] = message };

    /// <summary>Reads several connections at once, so that a silent one does not delay the program's.</summary>
    private static async Task<(JsonLines, JsonElement)> FirstHelloAsync(
        TcpListener listener,
        string token,
        CancellationToken cancellationToken
    )
    {
        var first = new TaskCompletionSource<(JsonLines, JsonElement)>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var accepting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var acceptors = Task.WhenAll(Enumerable.Range(0, MaxConnections).Select(_ => AcceptEachAsync(accepting.Token)));
        await Task.WhenAny(first.Task, acceptors);
        await accepting.CancelAsync();
        if (!first.Task.IsCompleted)
        {
            await acceptors;
        }

        return await first.Task;

        async Task AcceptEachAsync(CancellationToken stop)
        {
            while (true)
            {
                var lines = new JsonLines(await listener.AcceptSocketAsync(stop));
                var hello = await ReadHelloAsync(lines, token, stop);
                if (hello is not null && first.TrySetResult((lines, hello.Value)))
                {
                    return;
                }

                var missingToken = $"The first message must be a hello with the gateway's token. Set {GatewayOptions.TokenVariable}.";
                lines.Send(Refusal(first.Task.IsCompleted ? "The gateway already serves another program." : missingToken));
                await lines.DisposeAsync();
            }
        }
    }

    private static async Task<JsonElement?> ReadHelloAsync(JsonLines lines, string token, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(HelloTime);
        try
        {
            return
                await lines.ReadAsync(limit.Token) is { } hello
                && hello.Text("type") == "hello"
                && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(hello.Text("token")), Encoding.UTF8.GetBytes(token))
                ? hello
                : null;
        }
        catch (Exception error)
            when (error is JsonException or IOException or ArgumentException or InvalidOperationException or OperationCanceledException)
        {
            return null;
        }
    }
}
