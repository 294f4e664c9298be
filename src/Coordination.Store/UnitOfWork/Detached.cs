using System.Runtime.CompilerServices;

namespace Coordination.Store;

/// <summary>
/// Starts work that serves other callers, or outlives the call, without the caller's ambient state: its execution context (async locals, and with them a flowing
/// transaction scope, the current activity, logger scopes and culture), its synchronization context and its task scheduler.
/// </summary>
internal static class Detached
{
    private static readonly ExecutionContext Empty = CaptureEmpty();

    /// <summary>Calls <paramref name="start"/> on this thread. Its continuations, timers and tasks capture nothing of the caller.</summary>
    public static T Invoke<T>(Func<T> start)
    {
        if (TaskScheduler.Current != TaskScheduler.Default)
        {
            // Only a task can change the current scheduler.
            var inline = new Task<T>(() => Invoke(start));
            inline.RunSynchronously(TaskScheduler.Default);
            return inline.GetAwaiter().GetResult();
        }

        var call = new Call<T>(start);
        ExecutionContext.Run(Empty, static call => ((Call<T>)call!).Run(), call);
        return call.Result;
    }

    /// <summary>Runs <paramref name="work"/> on the thread pool, which also leaves behind a transaction scope that is bound to the caller's thread.</summary>
    public static Task Run(Func<Task> work) => Invoke(() => Task.Run(work));

    /// <inheritdoc cref="Run(Func{Task})"/>
    public static Task<T> Run<T>(Func<Task<T>> work) => Invoke(() => Task.Run(work));

    // The runtime does not expose its empty context. A thread that is started without flow has it.
    private static ExecutionContext CaptureEmpty()
    {
        var empty = new StrongBox<ExecutionContext?>();
        var thread = new Thread(() => empty.Value = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return empty.Value!;
    }

    private sealed class Call<T>(Func<T> start)
    {
        public T Result { get; private set; } = default!;

        public void Run()
        {
            // ExecutionContext.Run restores the caller's synchronization context.
            SynchronizationContext.SetSynchronizationContext(null);
            Result = start();
        }
    }
}
