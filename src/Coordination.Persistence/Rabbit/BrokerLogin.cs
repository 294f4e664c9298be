namespace Coordination.Persistence;

/// <summary>
/// Tracks whether the broker accepts this process's login. MassTransit gives up permanently after one rejection, for example if the user is
/// created later. Its connections therefore wait until one of ours, which keeps retrying, is open.
/// </summary>
internal sealed class BrokerLogin
{
    private volatile TaskCompletionSource open = New();

    public void Succeeded() => open.TrySetResult();

    public void Failed()
    {
        if (open.Task.IsCompleted)
        {
            open = New();
        }
    }

    public Task WaitAsync(CancellationToken stopping) => open.Task.WaitAsync(stopping);

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
