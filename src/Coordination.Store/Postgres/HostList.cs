using Npgsql;

namespace Coordination.Store;

/// <summary>Of several hosts, Npgsql takes the first that answers by default, even a standby.</summary>
internal static class HostList
{
    /// <summary>Checks for several hosts, where neither the connection string nor the environment says which kind to take.</summary>
    public static bool LacksTarget(NpgsqlConnectionStringBuilder settings) =>
        settings.Host?.Contains(',', StringComparison.Ordinal) is true
        && settings.TargetSessionAttributes is null
        && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("PGTARGETSESSIONATTRS"));

    public static void TargetPrimaryByDefault(NpgsqlConnectionStringBuilder settings)
    {
        if (LacksTarget(settings))
        {
            settings.TargetSessionAttributes = "primary";
        }
    }
}
