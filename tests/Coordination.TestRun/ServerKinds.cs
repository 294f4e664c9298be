using Coordination.Testing;

namespace Coordination.TestRun;

/// <summary>Where the servers of a part come from.</summary>
internal static class ServerKinds
{
    public const string None = "none";
    public const string Containers = "containers";

    /// <summary>Private processes of installed packages.</summary>
    public const string Native = "native";

    /// <summary>Private processes of the newest tested versions, which test.sh installs from conda-forge.</summary>
    public const string Newest = "newest";

    /// <summary>The servers that COORDINATION_TEST_RABBITMQ and COORDINATION_TEST_POSTGRES name. A test cannot start or stop one.</summary>
    public const string Running = "running";

    /// <summary>The variables that tell a test program how to start a dedicated server of this kind.</summary>
    public static Dictionary<string, string> VariablesOf(string kind, string root) =>
        new(StringComparer.Ordinal)
        {
            ["COORDINATION_TEST_SERVERS"] = kind switch
            {
                Newest => Native,
                Running => None,
                _ => kind,
            },
            [NativeInstallation.Variable] = InstallationOf(kind, root).Prefix ?? "",
        };

    public static NativeInstallation InstallationOf(string kind, string root) =>
        new(kind == Newest ? Path.Combine(root, "artifacts", "newest-servers") : null);
}
