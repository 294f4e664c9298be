using Coordination.Gateway;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Replays;

/// <summary>The process of a build under a deployment check. If it crashes or hangs, the check ends without a verdict.</summary>
internal sealed class CheckedProgram(ProgramConnection connection, CancellationTokenSource ending) : IAsyncDisposable
{
    private static readonly TimeSpan StartTime = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(1);

    public ProgramConnection Connection => connection;

    /// <summary>What the program prints goes to standard error, so that standard output has the report alone.</summary>
    /// <exception cref="GatewayException">The program does not connect.</exception>
    public static async Task<CheckedProgram> StartAsync(GatewayOptions options, Output output, CancellationToken cancellationToken)
    {
        var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var watched = options with { ConnectTimeout = StartTime, Output = output.Note, Lost = ending.Cancel };
            return new(await ProgramConnection.OpenAsync(watched, cancellationToken), ending);
        }
        catch
        {
            ending.Dispose();
            throw;
        }
    }

    /// <summary>Accepts the program's agents, and returns the result of work that needs them.</summary>
    /// <exception cref="CommandFailure">The program was lost meanwhile.</exception>
    public async Task<T> WatchAsync<T>(Func<CancellationToken, Task<T>> start)
    {
        connection.Welcome();
        var work = start(ending.Token);
        while (await Task.WhenAny(work, Task.Delay(PingInterval, CancellationToken.None)) != work)
        {
            var pong = connection.PingAsync();
            Task either = Task.WhenAny(work, pong);
            await either.WaitAsync(MaxSilence, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!work.IsCompleted && !pong.IsCompleted)
                connection.Lose($"The program has not answered for {MaxSilence.TotalSeconds} s, because an agent blocks its event loop.");
        }
        return connection.Loss is { } loss ? throw new CommandFailure(ExitCode.Failed, $"{loss} The check has no result.") : await work;
    }

    public async ValueTask DisposeAsync()
    {
        await connection.DisposeAsync();
        ending.Dispose();
    }
}
