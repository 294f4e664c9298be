using System.Diagnostics.CodeAnalysis;

namespace Coordination.Workers;

// The state of the calling flow.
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
        return new FlowScope(SessionIfAny?.Scheduler.Branch(name));
    }

    /// <summary>Whether the calling code repeats what an earlier execution of the step has done. Use it to omit logs and metrics, never to choose a call.</summary>
    public bool IsReplaying => SessionIfAny?.Scheduler.IsReplaying is true;

    /// <summary>
    /// Declares until the result is disposed that the calling code's HTTP requests and EF Core changes are harmless, although the journal does not record
    /// them and every replay repeats them.
    /// </summary>
    [SuppressMessage("Performance", "CA1822", Justification = "An agent finds it beside the other calls of its context.")]
    public IDisposable Unrecorded() => new FlowScope(UnrecordedWork.ExemptCaller());

    private sealed class FlowScope(Action? end) : IDisposable
    {
        private Action? pending = end;

        public void Dispose() => Interlocked.Exchange(ref pending, null)?.Invoke();
    }
}
