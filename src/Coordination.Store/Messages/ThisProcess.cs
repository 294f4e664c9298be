using System.Diagnostics;
using System.Reflection;
using Coordination.Contracts;

namespace Coordination.Store;

/// <summary>This process as a sender of messages.</summary>
internal static class ThisProcess
{
    /// <summary>The release of this library, such as <c>0.5</c>. A sender's build is the application's version.</summary>
    public static string LibraryVersion { get; } =
        typeof(ThisProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(one => one.Key == "BaseVersion").Value!;

    public static Sender As(string type) =>
        new()
        {
            Type = type,
            Instance = $"{Environment.MachineName}-{Environment.ProcessId}-{Stopwatch.GetTimestamp() % 0xFFFF:x4}".ToLowerInvariant(),
            Build =
                Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown",
        };
}
