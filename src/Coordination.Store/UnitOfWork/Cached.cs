namespace Coordination.Store;

/// <summary>A value from the database that this process reloads when it is too old. Concurrent callers share one read.</summary>
internal sealed class Cached<T>(TimeProvider time, TimeSpan lifetime, Func<CancellationToken, Task<T>> read) : IDisposable
{
    private readonly SemaphoreSlim reading = new(1, 1);
    private volatile Entry? last;

    public ValueTask<T> GetAsync(CancellationToken cancellationToken) => GetAsync(lifetime, cancellationToken);

    /// <summary>Returns a value whose read started less than <paramref name="maxAge"/> before this call.</summary>
    public async ValueTask<T> GetAsync(TimeSpan maxAge, CancellationToken cancellationToken)
    {
        var called = time.GetTimestamp();
        if (last is { } known && time.GetElapsedTime(known.ReadAt, called) < maxAge)
        {
            return known.Value;
        }

        await reading.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (last is not { } entry || time.GetElapsedTime(entry.ReadAt, called) >= maxAge)
            {
                var asked = time.GetTimestamp();
                last = entry = new Entry(await read(cancellationToken).ConfigureAwait(false), asked);
            }

            return entry.Value;
        }
        finally
        {
            reading.Release();
        }
    }

    public void Dispose() => reading.Dispose();

    private sealed record Entry(T Value, long ReadAt);
}
