namespace Coordination.Store;

/// <summary>A password that a file holds. It is read for each new connection, so that a changed one needs no restart.</summary>
internal static class SecretFile
{
    public static string Read(string path) => TextFile.Read(path, FileLimits.Secret).TrimEnd('\r', '\n');
}
