namespace Coordination.Client;

/// <summary>Caches a value for a few seconds. Concurrent callers share one read and one connection.</summary>
internal sealed class TimedCache<T>(TimeProvider time, Func<CancellationToken, Task<T>> read) : IDisposable
    where T : class
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(5);
    private readonly SemaphoreSlim reading = new(1, 1);
    private volatile Reading? last;

    private T? Known => last is { } known && time.GetElapsedTime(known.At) < Fresh ? known.Value : null;

    public async ValueTask<T> GetAsync(CancellationToken cancellationToken)
    {
        if (Known is { } known)
            return known;
        await reading.WaitAsync(cancellationToken);
        try
        {
            if (Known is { } other)
                return other;
            var value = await read(cancellationToken);
            last = new Reading(value, time.GetTimestamp());
            return value;
        }
        finally
        {
            reading.Release();
        }
    }

    public void Dispose() => reading.Dispose();

    private sealed record Reading(T Value, long At);
}
