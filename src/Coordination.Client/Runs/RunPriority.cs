namespace Coordination.Workers;

/// <summary>Decides which steps start first when they wait for a slot. It preempts nothing, and does not change the order in which locks are granted.</summary>
public enum RunPriority
{
    /// <summary>Starts after other work, but is never starved.</summary>
    Low = -1,

    /// <summary>The default.</summary>
    Normal = 0,

    /// <summary>Starts before other work.</summary>
    High = 1,
}
