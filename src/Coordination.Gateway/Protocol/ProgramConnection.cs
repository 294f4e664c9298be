using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>The gateway's only connection to its program. It passes each batch to its scope, and is never opened again.</summary>
internal sealed class ProgramConnection : IAsyncDisposable
{
    private static readonly TimeSpan ExitTime = TimeSpan.FromSeconds(5);

    private readonly JsonLines lines;
    private readonly Action? lost;
    private readonly ConcurrentDictionary<long, Action<JsonElement>> scopes = new();
    private readonly TaskCompletionSource draining = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock greeting = new();
    private long lastScope;
    private bool isGreeted;
    private bool isClosed;

    private ProgramConnection(JsonLines lines, JsonElement hello, Process? process, Action? lost) =>
        (this.lines, Hello, Process, this.lost) = (lines, hello, process, lost);

    public JsonElement Hello { get; }

    /// <summary>The version of the protocol that the program speaks.</summary>
    public int Version => Hello.Count("protocol") ?? Handshake.Version;

    /// <summary>Null if the gateway has not started the program.</summary>
    public Process? Process { get; }

    /// <summary>Completes when the program asks for a graceful shutdown.</summary>
    public Task Draining => draining.Task;

    /// <summary>Takes the messages of other types. It must not block.</summary>
    public Action<JsonElement>? OtherMessage { get; set; }

    public bool IsClosed => Volatile.Read(ref isClosed);

    /// <summary>Why the program was lost; null while it is not.</summary>
    public string? Loss { get; private set; }

    /// <summary>Starts the program, if there is a command, and waits for its <c>hello</c>.</summary>
    /// <exception cref="GatewayException">The port is taken, or the program has ended or speaks another version.</exception>
    public static async Task<ProgramConnection> OpenAsync(GatewayOptions options, CancellationToken cancellationToken)
    {
        using var listener = new TcpListener(IPAddress.Loopback, options.Port);
        try
        {
            listener.Start();
        }
        catch (SocketException error)
        {
            throw new GatewayException($"The gateway cannot listen on {listener.LocalEndpoint}: {error.Message}.", error);
        }

        var (address, token) = ((IPEndPoint)listener.LocalEndpoint, options.Token ?? RandomNumberGenerator.GetHexString(64));
        options.Listening?.Invoke(address);
        var process = options.Command.Count == 0 ? null : ProgramProcess.Start(options, address, token);
        try
        {
            var accepting = AcceptAsync(listener, token, options.ConnectTimeout, cancellationToken);
            if (process is not null && await Task.WhenAny(accepting, process.WaitForExitAsync(CancellationToken.None)) != accepting)
            {
                throw new GatewayException($"The program has exited with code {process.ExitCode} before it served any agent.");
            }

            var (lines, hello) = await accepting;
            return new ProgramConnection(lines, hello, process, options.Lost);
        }
        catch when (process is not null)
        {
            await ProgramProcess.EndAsync(process, cancellationToken.IsCancellationRequested ? TimeSpan.Zero : ExitTime);
            process.Dispose();
            throw;
        }
    }

    private static async Task<(JsonLines Lines, JsonElement Hello)> AcceptAsync(
        TcpListener listener,
        string token,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        try
        {
            return await Handshake.AcceptAsync(listener, token, limit.Token);
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new GatewayException($"No program has connected within {timeout.TotalSeconds} seconds.", error);
        }
    }

    /// <summary>Accepts the <c>hello</c>, and begins to read. Further calls do nothing.</summary>
    public void Welcome()
    {
        lock (greeting)
        {
            if (isGreeted)
            {
                return;
            }

            isGreeted = true;
            Send(
                new JsonObject
                {
                    ["type"] = "welcome",
                    ["protocol"] = Version,
                    ["knownDefaults"] = new JsonArray([.. ReleaseDefaults.All.Select(defaults => (JsonNode)defaults.Release)]),
                }
            );
        }

        _ = Detached.Run(ReadAsync);
        _ = Detached.Run(WatchProcessAsync);
    }

    public void Refuse(string message)
    {
        Volatile.Write(ref isClosed, true);
        Send(Handshake.Refusal(message));
    }

    /// <inheritdoc cref="JsonLines.Send"/>
    public void Send(JsonObject message) => lines.Send(message);

    /// <summary>Returns the number of a new scope, whose batches go to <paramref name="receive"/> until <see cref="Forget"/>.</summary>
    public long Open(Action<JsonElement> receive)
    {
        Welcome();
        var scope = Interlocked.Increment(ref lastScope);
        scopes[scope] = receive;
        return scope;
    }

    public void Forget(long scope) => scopes.TryRemove(scope, out _);

    public async ValueTask DisposeAsync()
    {
        if (!Interlocked.Exchange(ref isClosed, true))
        {
            Send(new JsonObject { ["type"] = "bye" });
        }

        await lines.DisposeAsync();
        if (Process is not null)
        {
            await ProgramProcess.EndAsync(Process, Loss is null ? ExitTime : TimeSpan.Zero);
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            while (await lines.ReadAsync(CancellationToken.None) is { } message)
            {
                Dispatch(message);
            }

            Lose("The program has closed its connection.");
        }
        catch (Exception error)
        {
            Lose($"The connection to the program has failed: {error.Message}");
        }
    }

    private void Dispatch(JsonElement message)
    {
        switch (message.Text("type"))
        {
            case "batch":
                scopes.GetValueOrDefault(message.Number("scope") ?? 0)?.Invoke(message);
                break;
            case "drain":
                draining.TrySetResult();
                break;
            default:
                OtherMessage?.Invoke(message);
                break;
        }
    }

    /// <summary>A process that the program has forked can keep the socket open.</summary>
    private async Task WatchProcessAsync()
    {
        if (Process is not null)
        {
            await Process.WaitForExitAsync();
            Lose($"The program has exited with code {Process.ExitCode}.");
        }
    }

    private void Lose(string cause)
    {
        if (!Interlocked.Exchange(ref isClosed, true))
        {
            Loss = cause;
            lost?.Invoke();
        }
    }
}
