using DotNet.Testcontainers.Containers;

namespace Coordination.Testing;

/// <summary>A server in a container. The container's disk is kept until it is disposed, so a stop and a start keep the data.</summary>
internal sealed class ContainerNode(IContainer container) : IServerNode
{
    private const int Tries = 5;

    public string Id => container.Id;

    /// <summary>
    /// While the engine removes the servers of the run before, it can take minutes to make a container. Testcontainers waits 100 seconds for an answer and has no
    /// setting for that, so the engine is asked again.
    /// </summary>
    public async Task StartAsync(CancellationToken ct)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await container.StartAsync(ct);
                return;
            }
            catch (TaskCanceledException late) when (late.InnerException is HttpRequestException && !ct.IsCancellationRequested)
            {
                if (tries == Tries)
                    throw new TimeoutException($"The Docker engine was asked {Tries} times to start a container and did not answer.", late);
            }
        }
    }

    public Task StopAsync(CancellationToken ct) => container.StopAsync(ct);

    public async Task KillAsync(CancellationToken ct)
    {
        await DockerEngine.KillAsync(container.Id, ct);
        // Tells Testcontainers, too, that it is down: the next start waits for new lines of the log only.
        await container.StopAsync(ct);
    }

    public async Task<string> RunAsync(string tool, string[] arguments, CancellationToken ct)
    {
        var result = await container.ExecAsync([tool, .. arguments], ct);
        return result.ExitCode == 0
            ? result.Stdout
            : throw new InvalidOperationException(
                $"{tool} {string.Join(' ', arguments)} ended with {result.ExitCode}: {result.Stdout}{result.Stderr}"
            );
    }

    public string? Ended() => null;

    public Task<int?> ProcessIdAsync(CancellationToken ct) => DockerEngine.ProcessIdAsync(container.Id, ct);

    public ValueTask DisposeAsync() => container.DisposeAsync();
}
