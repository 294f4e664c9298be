namespace Coordination.Workers;

/// <summary>
/// Counts the commands that a worker has claimed before a slot is free. With a few slots and short steps, claims and replies would otherwise
/// commit a few at a time. The limit is the number of steps that the slots are measured to finish in 50 ms, so it is zero for slow steps.
/// </summary>
internal sealed class ClaimsAhead(int slots)
{
    /// <summary>A claim that gets no slot for so long is released to any worker.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    private const int Most = 64;
    private const double HorizonMilliseconds = 50;

    /// <summary>The weight of the latest step in the average. One slow step lowers the limit at once, and dozens of fast ones raise it again.</summary>
    private const double Weight = 1.0 / 16;
    private const double SlowMilliseconds = 10_000;

    private readonly Lock gate = new();
    private double averageMilliseconds = SlowMilliseconds;
    private int entered;

    public int Limit => (int)Math.Min(Most, slots * HorizonMilliseconds / Volatile.Read(ref averageMilliseconds));

    /// <summary>Records how long a step has held its slot.</summary>
    public void Measure(TimeSpan held)
    {
        lock (gate)
        {
            averageMilliseconds += Weight * (Math.Min(held.TotalMilliseconds, SlowMilliseconds) - averageMilliseconds);
        }
    }

    /// <summary>Returns false at the limit. Otherwise the caller must call <see cref="Leave"/>.</summary>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref entered) <= Limit)
        {
            return true;
        }

        Leave();
        return false;
    }

    public void Leave() => Interlocked.Decrement(ref entered);

    /// <summary>Forgets the measurements, because the slots have stopped turning over.</summary>
    public void Reset()
    {
        lock (gate)
        {
            averageMilliseconds = SlowMilliseconds;
        }
    }
}
