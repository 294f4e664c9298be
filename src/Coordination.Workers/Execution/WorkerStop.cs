namespace Coordination.Workers;

/// <summary>Signals that this process is shutting down and accepts no more work.</summary>
internal sealed class WorkerStop : IDisposable
{
    private readonly CancellationTokenSource source = new();

    public CancellationToken Token => source.Token;

    public void Begin() => source.Cancel();

    public void Dispose() => source.Dispose();
}
