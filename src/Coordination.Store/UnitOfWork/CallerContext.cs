using System.Runtime.CompilerServices;

namespace Coordination.Store;

/// <summary>
/// Keeps a public method's continuations off the caller's synchronization context and task scheduler, so that a caller that blocks on the method does not
/// deadlock. The method stays on the caller's thread and, unlike with <see cref="Detached"/>, keeps the caller's transaction, activity and async locals.
/// </summary>
internal static class CallerContext
{
    /// <summary>An async method awaits this first. An async iterator awaits it again after each <c>yield return</c>.</summary>
    public static Awaiter Leave() => new(SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default);

    /// <summary>The form for a method that returns another method's task.</summary>
    public static T Leave<T>(Func<T> start)
    {
        if (TaskScheduler.Current != TaskScheduler.Default)
        {
            // Only a task can change the current scheduler.
            var inline = new Task<T>(() => Leave(start));
            inline.RunSynchronously(TaskScheduler.Default);
            return inline.GetAwaiter().GetResult();
        }

        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return start();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    internal readonly struct Awaiter(bool hasLeft) : INotifyCompletion
    {
        public bool IsCompleted => hasLeft;

        public Awaiter GetAwaiter() => this;

#pragma warning disable CA1822 // The await pattern needs an instance method.
        public void GetResult() { }
#pragma warning restore CA1822

        public void OnCompleted(Action continuation) =>
            Leave(() =>
            {
                continuation();
                return true;
            });
    }
}
