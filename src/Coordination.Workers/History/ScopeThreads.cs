namespace Coordination.Workers;

/// <summary>The threads that are executing the code of one scope. The scheduler delivers a result only while there are none.</summary>
internal sealed class ScopeThreads(Action becameIdle)
{
    private readonly Lock gate = new();
    private readonly Dictionary<Thread, int> depths = [];

    /// <summary>The threads that wait in <see cref="Block"/>, and so do not count.</summary>
    private readonly HashSet<Thread> parked = [];
    private int resumptions;

    /// <summary>How often the code has gone on without a delivery, as after <c>Task.Delay</c>.</summary>
    public int Resumptions => Volatile.Read(ref resumptions);

    public bool AreRunning => Any(_ => true);

    /// <summary>Whether all of them wait, for example in <c>Task.Result</c>.</summary>
    public bool AreBlocked => !Any(thread => !thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin));

    /// <summary>Counts the calling thread, and returns whether it was outside the code.</summary>
    public bool Enter()
    {
        lock (gate)
        {
            return (depths[Thread.CurrentThread] = depths.GetValueOrDefault(Thread.CurrentThread) + 1) == 1;
        }
    }

    public void NoteResumption() => Interlocked.Increment(ref resumptions);

    public void Leave()
    {
        lock (gate)
        {
            if (--depths[Thread.CurrentThread] > 0)
            {
                return;
            }

            depths.Remove(Thread.CurrentThread);
        }

        becameIdle();
    }

    /// <summary>Waits for a call synchronously. The thread counts again from the moment of the call's delivery.</summary>
    public T Block<T>(Task<T> call)
    {
        var thread = Thread.CurrentThread;
        var resumed = call.ContinueWith(
            _ => SetParked(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        SetParked();
        becameIdle();
        resumed.Wait();
        return call.GetAwaiter().GetResult();

        void SetParked()
        {
            lock (gate)
            {
                _ = call.IsCompleted ? parked.Remove(thread) : parked.Add(thread);
            }
        }
    }

    private bool Any(Func<Thread, bool> condition)
    {
        lock (gate)
        {
            return depths.Keys.Any(thread => !parked.Contains(thread) && condition(thread));
        }
    }
}
