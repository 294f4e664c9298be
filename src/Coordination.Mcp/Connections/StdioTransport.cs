using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Coordination.Mcp;

/// <summary>
/// The stdio transport. Unlike the SDK's, it bounds what a server can make this process hold, and fails a request at once whose response is malformed or
/// oversized. Other requests on the connection go on.
/// </summary>
internal sealed class StdioTransport : IClientTransport, ITransport
{
    private const int MaxLogLinesPerMinute = 100;
    private const int MaxLogLineBytes = 8 * 1024;
    private const int MaxWaitingWrites = 1_000;

    private readonly ServerSettings settings;
    private readonly ConcurrentDictionary<string, Exchange> pending;
    private readonly Action toolsChanged;
    private readonly ChildProcess child;
    private readonly Channel<JsonRpcMessage> messages = Channel.CreateBounded<JsonRpcMessage>(16);
    private readonly SemaphoreSlim writing = new(1, 1);
    private readonly CancellationTokenSource closing = new();
    private readonly Lock logGate = new();
    private readonly Task reading;
    private (long Minute, int Lines) logged;
    private int waitingWrites;

    /// <exception cref="ServerFault">The server cannot be started.</exception>
    public StdioTransport(ServerSettings settings, ConcurrentDictionary<string, Exchange> pending, Action toolsChanged)
    {
        (this.settings, this.pending, this.toolsChanged) = (settings, pending, toolsChanged);
        child = ChildProcess.Start(settings);
        reading = Task.Run(ReadAsync);
    }

    public string Name => settings.Name;

    public string? SessionId => null;

    public ChannelReader<JsonRpcMessage> MessageReader => messages.Reader;

    /// <summary>Why the connection has ended; null while it is open.</summary>
    public ServerFault? End { get; private set; }

    public Task<ITransport> ConnectAsync(CancellationToken cancellationToken = default) => Task.FromResult<ITransport>(this);

    public async Task SendMessageAsync(JsonRpcMessage message, CancellationToken cancellationToken = default)
    {
        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(message, McpJsonUtilities.DefaultOptions), (byte)'\n'];
        Interlocked.Increment(ref waitingWrites);
        try
        {
            await writing.WaitAsync(cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref waitingWrites);
        }

        if (End is { } end)
        {
            writing.Release();
            throw end;
        }

        if (message is JsonRpcRequest)
        {
            Exchange.Current?.Sending();
        }

        // The write goes on if the caller gives up, because half a line would corrupt the next message.
        await WriteAsync(line).WaitAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await closing.CancelAsync();
        await reading;
    }

    private async Task WriteAsync(byte[] line)
    {
        try
        {
            await child.Input.WriteAsync(line, closing.Token);
            await child.Input.FlushAsync(closing.Token);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The reader reports the end of the process, with its exit code.
        }
        finally
        {
            writing.Release();
        }
    }

    private async Task ReadAsync()
    {
        var (output, errors, exit) = (ReadOutputAsync(), ReadErrorsAsync(), child.ExitAsync(closing.Token));
        await Task.WhenAny(output, exit);
        // The last response and the exit code may follow the first sign of the end. A child of the server may also keep the pipes open.
        await Task.WhenAll(output, errors, exit)
            .WaitAsync(TimeSpan.FromSeconds(2), closing.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        End =
            output.Exception?.InnerException as ServerFault
            ?? new ServerFault(
                exit.IsCompletedSuccessfully
                    ? "exited with code " + (await exit).ToString(CultureInfo.InvariantCulture)
                    : "closed the connection"
            );
        // The SDK delivers the responses in the channel before it fails the remaining requests.
        messages.Writer.TryComplete(End);
        await closing.CancelAsync();
        await child.DisposeAsync();
    }

    private async Task ReadOutputAsync()
    {
        await foreach (var (line, isOversized) in LineReader.ReadAsync(child.Output, settings.Options.MaxMessageBytes, closing.Token))
        {
            switch (isOversized ? null : Parse(line))
            {
                case null:
                    Reject(line, isOversized);
                    break;
                case JsonRpcNotification { Method: NotificationMethods.ToolListChangedNotification }:
                    toolsChanged();
                    break;
                case JsonRpcNotification:
                case JsonRpcRequest when Volatile.Read(ref waitingWrites) > MaxWaitingWrites:
                    break;
                case var message:
                    await messages.Writer.WriteAsync(message, closing.Token);
                    break;
            }
        }
    }

    private async Task ReadErrorsAsync()
    {
        await foreach (var (line, isOversized) in LineReader.ReadAsync(child.Error, MaxLogLineBytes, closing.Token))
        {
            Log(line, isOversized);
        }
    }

    private static JsonRpcMessage? Parse(byte[] line)
    {
        try
        {
            return StartsAsObject(line) ? JsonSerializer.Deserialize<JsonRpcMessage>(line, McpJsonUtilities.DefaultOptions) : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException or FormatException)
        {
            return null;
        }
    }

    private static bool StartsAsObject(ReadOnlySpan<byte> line) => line.TrimStart(" \t"u8) is [(byte)'{', ..];

    /// <summary>Fails the request that a line was meant to answer. Any other line is a log message on the wrong stream.</summary>
    private void Reject(byte[] line, bool isOversized)
    {
        var json = isOversized ? null : UntrustedJson.Parse(line);
        var isEcho = json?.At("method").AsString() is not null;
        var answered =
            !StartsAsObject(line) || isEcho
                ? null
                : pending.Values.FirstOrDefault(one =>
                    json is { } parsed
                        ? parsed.At("id").AsString() == one.Id
                        : line.AsSpan().IndexOf(Encoding.ASCII.GetBytes($"\"{one.Id}\"")) >= 0
                );
        if (answered is null)
        {
            Log(line, isOversized);
        }

        answered?.Fail(isOversized ? ServerFault.Oversized(settings.Options.MaxMessageBytes) : ServerFault.Malformed());
    }

    private void Log(byte[] line, bool isOversized)
    {
        int lines;
        lock (logGate)
        {
            var minute = Environment.TickCount64 / 60_000;
            lines = logged.Minute == minute ? Math.Min(logged.Lines, MaxLogLinesPerMinute + 1) + 1 : 1;
            logged = (minute, lines);
        }

        if (lines <= MaxLogLinesPerMinute + 1)
        {
            settings.LogOutput(
                lines > MaxLogLinesPerMinute ? "(more lines, which are dropped for the rest of this minute)"
                : isOversized || line.Length > MaxLogLineBytes ? "(a line that is too long to log)"
                : Encoding.UTF8.GetString(line)
            );
        }
    }
}
