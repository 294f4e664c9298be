namespace Coordination.Workers;

/// <summary>A probe's result: whether an effect with an unknown outcome happened at the target.</summary>
/// <typeparam name="T">What the effect returns.</typeparam>
public abstract record ProbeAnswer<T>
{
    private ProbeAnswer() { }

    /// <summary>The effect happened, with this result. It is not repeated.</summary>
    public sealed record Happened(T Result) : ProbeAnswer<T>;

    /// <summary>The effect did not happen and no longer can, so the call may be made again.</summary>
    public sealed record DidNotHappen : ProbeAnswer<T>;

    /// <summary>The target cannot tell, or not yet.</summary>
    public sealed record Unknown : ProbeAnswer<T>;
}
