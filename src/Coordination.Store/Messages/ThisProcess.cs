using System.Diagnostics;
using System.Reflection;
using Coordination.Contracts;

namespace Coordination.Store;

/// <summary>This process as a sender of messages.</summary>
internal static class ThisProcess
{
    public static Sender As(string type) =>
        new()
        {
            Type = type,
            Instance = $"{Environment.MachineName}-{Environment.ProcessId}-{Stopwatch.GetTimestamp() % 0xFFFF:x4}".ToLowerInvariant(),
            Build =
                Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown",
        };
}
