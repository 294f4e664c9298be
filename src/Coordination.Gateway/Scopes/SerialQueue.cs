namespace Coordination.Gateway;

/// <summary>Runs actions one at a time and in order, on the thread pool, without the ambient state of the code that has posted them.</summary>
internal sealed class SerialQueue(Action<Exception> failed) : IThreadPoolWorkItem
{
    private readonly Lock gate = new();
    private readonly Queue<Action> actions = new();
    private bool isRunning;

    public void Post(Action action)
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

    void IThreadPoolWorkItem.Execute()
    {
        while (Next() is { } action)
        {
            try
            {
                action();
            }
            catch (Exception error)
            {
                failed(error);
            }
        }
    }

    private Action? Next()
    {
        lock (gate)
        {
            isRunning = actions.TryDequeue(out var action);
            return action;
        }
    }
}
