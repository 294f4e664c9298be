using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>The connection to one process of the program. It passes each batch to its scope, and is never opened again.</summary>
internal sealed class ProgramConnection : IAsyncDisposable
{
    private const int InterruptedCode = 130;
    private const int KilledCode = 137;
    private const int TerminatedCode = 143;
    private static readonly TimeSpan ExitTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReportTime = TimeSpan.FromMilliseconds(200);

    private readonly JsonLines lines;
    private readonly Action? lost;
    private readonly ConcurrentDictionary<long, (Action<JsonElement> Batch, Action<int, byte[]>? Body)> scopes = new();
    private readonly TaskCompletionSource draining = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock greeting = new();
    private readonly ProcessTree? process;
    private readonly CancellationTokenSource ended = new();
    private readonly Lazy<Task> closing;
    private readonly ConcurrentQueue<TaskCompletionSource> pings = new();
    private long lastScope;
    private bool isGreeted;
    private bool isClosed;

    private ProgramConnection(JsonLines lines, JsonElement hello, ProcessTree? process, Action? lost)
    {
        (this.lines, Hello, this.process, this.lost) = (lines, hello, process, lost);
        closing = new(CloseAsync);
    }

    public JsonElement Hello { get; }

    /// <summary>Whether the program has been disposed, and none of its processes can still act. The processes of a sidecar's program are unknown.</summary>
    public bool IsGone => process is { IsGone: true };

    /// <inheritdoc cref="GatewayOptions.McpFile"/>
    public string? McpFile { get; private init; }

    /// <inheritdoc cref="GatewayOptions.ExitAfter"/>
    private TimeSpan? ExitAfter { get; init; }

    /// <summary>The version of the protocol that the program speaks.</summary>
    public int Version => Hello.Count("protocol") ?? Handshake.Version;

    public bool HasHeartbeat => Version > 1;

    public bool IsPython => Hello.TextOrNull("sdk")?.StartsWith("python", StringComparison.Ordinal) is true;

    public UnstartedSteps Unstarted { get; } = new();

    public bool HasScopes => !scopes.IsEmpty;

    /// <summary>Fires when the program is gone, so that none of its calls will return.</summary>
    public CancellationToken Ended => ended.Token;

    /// <summary>Completes when the program or its launcher asks for a graceful shutdown.</summary>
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
        var started = options.Command.Count == 0 ? null : ProgramProcess.Start(options, address, token);
        try
        {
            var accepting = AcceptAsync(listener, token, options.ConnectTimeout, cancellationToken);
            if (started is not null && await Task.WhenAny(accepting, started.Exited) != accepting)
            {
                throw ProgramProcess.EarlyExit(options, started);
            }

            var (lines, hello) = await accepting;
            return new ProgramConnection(lines, hello, started, options.Lost) { McpFile = options.McpFile, ExitAfter = options.ExitAfter };
        }
        catch when (started is not null)
        {
            await ProgramProcess.EndAsync(started, cancellationToken.IsCancellationRequested ? TimeSpan.Zero : ExitTime);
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
            var welcome = new JsonObject
            {
                ["type"] = "welcome",
                ["protocol"] = Version,
                ["knownDefaults"] = new JsonArray([.. ReleaseDefaults.All.Select(defaults => (JsonNode)defaults.Release)]),
            };
            if (ExitAfter is { } limit)
            {
                welcome["exitAfterMs"] = (long)limit.TotalMilliseconds;
            }

            Send(welcome);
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

    /// <summary>Returns the number of a new scope, whose batches and whose requests' bodies go to these actions until <see cref="Forget"/>.</summary>
    public long Open(Action<JsonElement> takeBatch, Action<int, byte[]> takeBody)
    {
        Welcome();
        var scope = Interlocked.Increment(ref lastScope);
        scopes[scope] = (takeBatch, takeBody);
        return scope;
    }

    public void Forget(long scope)
    {
        scopes.TryRemove(scope, out _);
        Unstarted.Remove(scope);
    }

    /// <summary>Completes when the program's event loop has answered.</summary>
    public Task PingAsync()
    {
        var ping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (HasHeartbeat)
        {
            pings.Enqueue(ping);
            Send(new JsonObject { ["type"] = "ping" });
        }
        else
        {
            CallNothing(ping);
        }

        return ping.Task;
    }

    /// <summary>Version 1 has no ping, but it answers the call of an unknown request with the error <c>notStarted</c>.</summary>
    private void CallNothing(TaskCompletionSource answered)
    {
        var scope = Interlocked.Increment(ref lastScope);
        scopes[scope] = (End, null);
        Send(
            new JsonObject
            {
                ["type"] = "call",
                ["scope"] = scope,
                ["of"] = 0,
                ["request"] = 0,
                ["function"] = "call",
            }
        );

        void End(JsonElement batch)
        {
            Forget(scope);
            Send(
                new JsonObject
                {
                    ["type"] = "end",
                    ["scope"] = scope,
                    ["reason"] = "finished",
                }
            );
            answered.SetResult();
        }
    }

    /// <summary>Treats the program as crashed, unless the connection is already closed.</summary>
    public void Lose(string cause)
    {
        if (!Interlocked.Exchange(ref isClosed, true))
        {
            Loss = cause;
            lost?.Invoke();
        }
    }

    /// <summary>Ends the program. Every call returns when its processes are gone.</summary>
    public ValueTask DisposeAsync() => new(closing.Value);

    private async Task CloseAsync()
    {
        if (!Interlocked.Exchange(ref isClosed, true))
        {
            Send(new JsonObject { ["type"] = "bye" });
        }

        // A dying program's socket closes just before its exit is reported.
        if (
            Loss is not null
            && process is not null
            && await Task.WhenAny(process.Exited, Task.Delay(ReportTime, Ended)) is Task<int> exited
        )
        {
            var code = await exited;
            Loss += $" Its exit code was {code}.";
        }

        var ending = process is null ? Task.CompletedTask : ProgramProcess.EndAsync(process, Loss is null ? ExitTime : TimeSpan.Zero);
        await lines.DisposeAsync();
        await ending;
        await ended.CancelAsync();
    }

    private async Task ReadAsync()
    {
        try
        {
            while (await lines.ReadAsync(CancellationToken.None) is { } message)
            {
                if (message.Text("type") == "body")
                {
                    var body = await lines.ReadBytesAsync(message.Count("bytes") ?? 0);
                    scopes.GetValueOrDefault(message.Number("scope") ?? 0).Body?.Invoke(message.Count("request") ?? 0, body);
                }
                else
                {
                    Dispatch(message);
                }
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
                Unstarted.Remove(message.Number("scope") ?? 0);
                scopes.GetValueOrDefault(message.Number("scope") ?? 0).Batch?.Invoke(message);
                break;
            case "started":
                Unstarted.Remove(message.Number("scope") ?? 0);
                break;
            case "pong" when pings.TryDequeue(out var ping):
                ping.SetResult();
                break;
            case "drain":
                draining.TrySetResult();
                break;
            default:
                OtherMessage?.Invoke(message);
                break;
        }
    }

    /// <summary>
    /// The process that exits may be a launcher, whose program must drain. It may also be the program, whose fork keeps the socket open. An SDK handles
    /// SIGINT and SIGTERM, so only a launcher dies of them. A kill is a crash. After any other exit, the program must show that it lives.
    /// </summary>
    private async Task WatchProcessAsync()
    {
        if (process is null)
        {
            return;
        }

        if (await Task.WhenAny(process.Terminated, process.Exited) == process.Terminated)
        {
            draining.TrySetResult();
        }

        var code = await process.Exited;
        if (code is InterruptedCode or TerminatedCode || (code != KilledCode && HasHeartbeat && await AnswersAsync()))
        {
            draining.TrySetResult();
        }
        else
        {
            Lose("The program has exited.");
        }
    }

    private async Task<bool> AnswersAsync()
    {
        var pong = PingAsync();
        await pong.WaitAsync(ExitTime, Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return pong.IsCompleted;
    }
}
