using System.Diagnostics;

namespace Coordination.Mcp;

/// <summary>A server's tool list, and the connection on which it was read.</summary>
internal sealed record ToolList(ServerConnection Connection, IReadOnlyDictionary<string, ToolDefinition> Tools, int Version, long ReadAt);

/// <summary>Keeps one connection to a server, which all calls share. It connects at the first call, and again after the connection has ended.</summary>
internal sealed class ServerLink(ServerSettings settings) : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly CancellationTokenSource closing = new();
    private Task<ToolList>? current;
    private ServerConnection? connection;

    /// <summary>Returns the tool list of an open connection. Concurrent callers share one reading.</summary>
    /// <param name="maxAge">An older list is read again, and so is one that may have changed.</param>
    /// <param name="cancellationToken">Stops waiting; the reading goes on for the other callers.</param>
    /// <exception cref="CallFailedException">The server cannot be reached.</exception>
    public async Task<ToolList> ListAsync(TimeSpan maxAge, CancellationToken cancellationToken)
    {
        Task<ToolList> reading;
        lock (gate)
        {
            if (closing.IsCancellationRequested)
            {
                throw new Exchange().FailureOf(settings.Name, new ServerFault("has been disconnected by this process"), isToolCall: false);
            }

            reading = current is { IsCompleted: false } || IsFresh(maxAge) ? current! : current = StartReading();
        }

        return await reading.WaitAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await closing.CancelAsync();
        Task reading;
        lock (gate)
        {
            reading = current ?? Task.CompletedTask;
        }

        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisconnectAsync();
    }

    private bool IsFresh(TimeSpan maxAge) =>
        current is { IsCompletedSuccessfully: true, Result: { Connection.IsOpen: true } list }
        && list.Version == list.Connection.ListVersion
        && Stopwatch.GetElapsedTime(list.ReadAt) < maxAge;

    /// <summary>The connection outlives the step that opens it, so it must not inherit that step's trace and log scope.</summary>
    private Task<ToolList> StartReading()
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(ReadAsync);
        }
    }

    private async Task<ToolList> ReadAsync()
    {
        if (connection is { IsOpen: true } open)
        {
            try
            {
                return await ReadAsync(open);
            }
            catch (CallFailedException failure) when ((open.IsIdle || !open.IsOpen) && failure.Verdict.Code != ReasonCode.RateLimited)
            {
                // The server hangs or has forgotten the session. While calls are in flight it is left alone, because closing would put them in doubt.
            }
        }

        await DisconnectAsync();
        try
        {
            closing.Token.ThrowIfCancellationRequested();
            return await ReadAsync(connection = new ServerConnection(settings));
        }
        catch (CallFailedException)
        {
            await DisconnectAsync();
            throw;
        }
    }

    private async Task<ToolList> ReadAsync(ServerConnection from)
    {
        // Some servers add tools just after the handshake.
        for (var reading = 1; ; reading++)
        {
            var version = from.ListVersion;
            var tools = await from.ListAsync(closing.Token);
            if (version == from.ListVersion || reading == 3)
            {
                return new ToolList(from, tools, version, Stopwatch.GetTimestamp());
            }
        }
    }

    private ValueTask DisconnectAsync() => Interlocked.Exchange(ref connection, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
}
