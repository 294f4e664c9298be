namespace Coordination.Workers;

/// <summary>
/// Determines how an external call with an unknown outcome is recovered. It is the only property that a tool must declare. A tool without a declared class counts as
/// <see cref="Irreversible"/>.
/// </summary>
public enum EffectClass
{
    /// <summary>Can be neither retried nor probed. It is called at most once, and an unknown outcome waits for manual resolution.</summary>
    Irreversible = 0,

    /// <summary>Has no side effects, like a read or a calculation. It is retried freely.</summary>
    Pure,

    /// <summary>Repeating the call changes nothing further, regardless of the caller (set the address to X). It is retried freely.</summary>
    Idempotent,

    /// <summary>The target honours an idempotency key. The call is retried with the same key.</summary>
    Keyed,

    /// <summary>The target can be queried whether the effect happened. It is probed before a retry.</summary>
    Probed,
}
