namespace Coordination.Workers;

/// <summary>
/// Isolates attempts that have lost their owner more than once, because one of them may be crashing its process. Each process executes one at a time,
/// so that those which only ran beside the culprit can finish instead of sharing its crash count.
/// </summary>
internal sealed class Suspects
{
    private int busy;

    /// <summary>Runs before each suspect, and may delay it until the process has no other work. Only a gateway sets it.</summary>
    public Func<Attempt, Task>? Isolate { get; set; }

    /// <summary>Returns false if this process is already executing a suspect.</summary>
    public bool TryEnter() => Interlocked.CompareExchange(ref busy, 1, 0) == 0;

    public void Leave() => Volatile.Write(ref busy, 0);
}
