namespace Coordination.Testing;

/// <summary>Where the programs of native servers are installed.</summary>
/// <param name="Prefix">A conda environment with both servers, or null for the system's packages.</param>
internal sealed record NativeInstallation(string? Prefix)
{
    public const string Variable = "COORDINATION_TEST_PREFIX";

    /// <summary>The installation that this process was told to use.</summary>
    public static NativeInstallation Current { get; } =
        new(Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } prefix ? prefix : null);

    /// <summary>The account under which root starts a server. Only the system's packages create one of their own.</summary>
    public string UserOr(string packageUser) => Prefix is null ? packageUser : "nobody";
}
