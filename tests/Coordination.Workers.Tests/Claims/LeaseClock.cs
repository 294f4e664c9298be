using Coordination.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Workers.Tests;

/// <summary>A worker's clock that a test advances from one lease renewal to the next.</summary>
internal sealed class LeaseClock() : FakeTimeProvider(System.GetUtcNow())
{
    private static readonly TimeSpan RenewalInterval = WorkerNode.Lease / 3;
    private int scheduled;
    private int fired;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        if (dueTime == RenewalInterval)
        {
            Interlocked.Increment(ref scheduled);
        }

        return timer;
    }

    /// <summary>Advances to the started worker's next renewal, and waits until that has finished.</summary>
    public async Task RenewAsync()
    {
        await ScheduledAsync();
        fired++;
        Advance(RenewalInterval);
        await ScheduledAsync();
    }

    private Task ScheduledAsync() =>
        Eventually.Until(() => Volatile.Read(ref scheduled) > fired, WorkerNode.MaxWait, "the next renewal to be scheduled");
}
