namespace Coordination.Gateway;

/// <summary>The steps whose <c>start</c> the program has not acknowledged. Each is known by the cancellation token of its attempt.</summary>
internal sealed class UnstartedSteps
{
    private readonly Lock gate = new();
    private readonly Dictionary<long, CancellationToken> byScope = [];

    public void Add(long scope, CancellationToken stop)
    {
        lock (gate)
        {
            byScope[scope] = stop;
        }
    }

    public void Remove(long scope)
    {
        lock (gate)
        {
            byScope.Remove(scope);
        }
    }

    /// <summary>Has the attempts of these steps release their claims. The lock keeps a step from making a request before its attempt is stopped.</summary>
    public void Release(IEnumerable<Attempt> running)
    {
        lock (gate)
        {
            foreach (var attempt in running.IntersectBy(byScope.Values, attempt => attempt.Stopped))
            {
                attempt.Stop(StopCause.Shutdown);
            }
        }
    }
}
