namespace Coordination.Gateway;

/// <summary>Runs actions one at a time and in order, on the thread pool, without the ambient state of the code that has posted them.</summary>
internal sealed class SerialQueue(Action<Exception> failed) : IThreadPoolWorkItem
{
    private readonly Lock gate = new();
    private readonly Queue<Func<Task>> actions = new();
    private bool isRunning;

    public void Post(Action action) =>
        PostAwaited(() =>
        {
            action();
            return Task.CompletedTask;
        });

    /// <summary>The next action starts when the task of this one has ended.</summary>
    public void PostAwaited(Func<Task> action)
    {
        lock (gate)
        {
            actions.Enqueue(action);
            if (!isRunning)
            {
                isRunning = ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = RunAsync();

    private async Task RunAsync()
    {
        while (Next() is { } action)
        {
            try
            {
                await action();
            }
            catch (Exception error)
            {
                failed(error);
            }
        }
    }

    private Func<Task>? Next()
    {
        lock (gate)
        {
            isRunning = actions.TryDequeue(out var action);
            return action;
        }
    }
}
