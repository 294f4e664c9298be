namespace Coordination.Contracts;

/// <summary>Limits the size and depth of the bodies that a receiver reads.</summary>
public sealed record ContractLimits
{
    /// <summary>The default limits: 256 KB and 32 levels.</summary>
    public static ContractLimits Default { get; } = new();

    /// <summary>The maximum size of a body in bytes. The default is 262,144.</summary>
    public int MaxBodyBytes { get; init; } = 256 * 1024;

    /// <summary>The maximum nesting depth of objects and arrays, from 1 to 64. The default is 32.</summary>
    public int MaxDepth { get; init; } = 32;
}
