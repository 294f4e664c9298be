namespace Coordination.Testing;

/// <summary>Names databases and virtual hosts so that the runner can remove those of a test program that has ended.</summary>
internal static class ResourceNames
{
    public const string OwnerVariable = "COORDINATION_TEST_OWNER";

    public static string Owner { get; } = Environment.GetEnvironmentVariable(OwnerVariable) ?? NewOwner();

    public static string NewOwner() => $"{Guid.NewGuid():N}"[..8];

    /// <summary>Returns 32 hexadecimal digits that begin with the owner.</summary>
    public static string Next() => Owner + $"{Guid.NewGuid():N}"[Owner.Length..];
}
