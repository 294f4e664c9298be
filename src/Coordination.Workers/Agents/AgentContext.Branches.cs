namespace Coordination.Workers;

public abstract partial class AgentContext
{
    /// <summary>
    /// Names a parallel branch until the result is disposed, so that a replay gives the branch its own ids, times, sleeps and messages. A branch needs a name only if it
    /// takes these directly after awaiting something other than the context, as under <c>Task.Run</c> or <c>Parallel.ForEachAsync</c>.
    /// </summary>
    /// <param name="name">Distinguishes the branch from its siblings, for example the id of its item. 1 to 200 characters.</param>
    public IDisposable Branch(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(name.Length, 200, nameof(name));
        return new NamedBranch(SessionIfAny?.Scheduler.Branch(name));
    }

    private sealed class NamedBranch(Action? end) : IDisposable
    {
        private Action? pending = end;

        public void Dispose() => Interlocked.Exchange(ref pending, null)?.Invoke();
    }
}
