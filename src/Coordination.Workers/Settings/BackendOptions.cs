namespace Coordination.Workers;

/// <summary>
/// The limits of a declared backend, for all workers of this team together. Without any, the concurrency is learned from the backend's refusals. A value that an
/// operator sets with <c>coordination backends set</c> takes precedence.
/// </summary>
public sealed class BackendOptions
{
    /// <summary>How many calls may be in flight. 1 to 100,000.</summary>
    public int? MaxConcurrency { get; set; }

    /// <summary>How many calls may start in a minute. They are spread evenly over it. 1 to 10,000,000.</summary>
    public int? CallsPerMinute { get; set; }

    /// <summary>How many input and output tokens model calls may use in a minute. 1 to 10,000,000,000.</summary>
    public long? TokensPerMinute { get; set; }

    /// <summary>A call that takes longer counts as slow for the circuit breaker. It is not cut off. 1 ms to 1 day.</summary>
    public TimeSpan? SlowAfter { get; set; }
}

/// <summary>A backend that a program has declared in its code.</summary>
internal sealed record BackendInCode(string Name, BackendSettings Settings);
