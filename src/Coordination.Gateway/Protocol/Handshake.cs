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
    private static readonly TimeSpan HelloTime = TimeSpan.FromSeconds(10);

    /// <exception cref="GatewayException">The program speaks another version of the protocol.</exception>
    public static async Task<(JsonLines Lines, JsonElement Hello)> AcceptAsync(
        TcpListener listener,
        string token,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var lines = new JsonLines(await listener.AcceptSocketAsync(cancellationToken));
            if (await ReadHelloAsync(lines, token, cancellationToken) is not { } hello)
            {
                lines.Send(Refusal($"The first message must be a hello with the gateway's token. Set {GatewayOptions.TokenVariable}."));
                await lines.DisposeAsync();
                continue;
            }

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
    }

    public static JsonObject Refusal(string message) => new() { ["type"] = "refused", ["message"] = message };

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
