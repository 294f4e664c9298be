namespace Coordination.Api;

/// <summary>Bounds the requests that stay open in this process, in total and for each caller.</summary>
internal abstract class RequestLimit(int total, int perCaller)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, int> byCaller = new(StringComparer.Ordinal);
    private int open;

    /// <summary>The bound that a caller meets first.</summary>
    public int Max => Math.Min(total, perCaller);

    /// <summary>Returns a slot to dispose, or null at a bound. The slot counts as often as its weight says.</summary>
    public IDisposable? TryTake(Caller caller, int weight = 1)
    {
        lock (gate)
        {
            var own = byCaller.GetValueOrDefault(caller.Requester);
            if (open + weight > total || own + weight > perCaller)
                return null;
            (open, byCaller[caller.Requester]) = (open + weight, own + weight);
            return new Slot(() => Release(caller.Requester, weight));
        }
    }

    /// <summary>Returns the bound that has refused a caller, and says which of two settings raises it.</summary>
    protected (int Max, string Advice) BoundOf(Caller caller, string totalSetting, string callerSetting)
    {
        lock (gate)
        {
            var isTotal = total - open < perCaller - byCaller.GetValueOrDefault(caller.Requester);
            return (isTotal ? total : perCaller, $"An operator can raise the setting {(isTotal ? totalSetting : callerSetting)}.");
        }
    }

    private void Release(string requester, int weight)
    {
        lock (gate)
        {
            open -= weight;
            if ((byCaller[requester] -= weight) == 0)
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
internal sealed class WaitLimit(int total, int perCaller) : RequestLimit(total, perCaller)
{
    /// <summary>The names of the settings for the process and for each caller.</summary>
    public (string Total, string PerCaller) Settings { get; init; } =
        (nameof(CoordinationApiOptions.MaxWaitingRequests), nameof(CoordinationApiOptions.MaxPerCaller));

    public ToolRefusal Refusal(Caller caller, string consequence)
    {
        var (max, advice) = BoundOf(caller, Settings.Total, Settings.PerCaller);
        return new(RefusalCode.Busy, $"The server is busy with {max} waiting calls. {consequence} {advice}");
    }
}

/// <summary>Bounds the bytes of the bodies that are being received.</summary>
internal sealed class UploadLimit() : RequestLimit(total: 64 * 1024 * 1024, perCaller: 16 * 1024 * 1024);
