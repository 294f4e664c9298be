namespace Coordination.Api;

/// <summary>Bounds the requests that stay open in this process, in total and for each caller.</summary>
internal abstract class RequestLimit(int total, int perCaller)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, int> byCaller = new(StringComparer.Ordinal);
    private int open;

    /// <summary>The bound that a caller meets first.</summary>
    public int Max => Math.Min(total, perCaller);

    /// <summary>Returns a slot to dispose, or null at a bound.</summary>
    public IDisposable? TryTake(Caller caller)
    {
        lock (gate)
        {
            var own = byCaller.GetValueOrDefault(caller.Requester);
            if (open >= total || own >= perCaller)
                return null;
            (open, byCaller[caller.Requester]) = (open + 1, own + 1);
            return new Slot(() => Release(caller.Requester));
        }
    }

    private void Release(string requester)
    {
        lock (gate)
        {
            open--;
            if (--byCaller[requester] == 0)
                byCaller.Remove(requester);
        }
    }

    private sealed class Slot(Action release) : IDisposable
    {
        private Action? pending = release;

        public void Dispose() => Interlocked.Exchange(ref pending, null)?.Invoke();
    }
}

/// <summary>Bounds the requests that wait for a run.</summary>
internal sealed class WaitLimit(int total, int perCaller) : RequestLimit(total, perCaller);
