using Npgsql;

namespace Coordination.Store;

/// <summary>Npgsql prefers GSS encryption by default, and prints a loader error wherever Kerberos is not installed, as in the .NET container images.</summary>
internal static class GssEncryption
{
    /// <summary>Disables GSS encryption unless the connection string or the environment chooses a mode.</summary>
    public static void DisableByDefault(NpgsqlConnectionStringBuilder settings)
    {
        if (!settings.ShouldSerialize("GSS Encryption Mode") && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("PGGSSENCMODE")))
        {
            settings.GssEncryptionMode = GssEncryptionMode.Disable;
        }
    }
}
