using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using Coordination.Mcp;

namespace Coordination.Gateway;

/// <summary>Starts the program with its environment.</summary>
internal static class ProgramProcess
{
    /// <summary>The variables with the gateway's logins and provider keys, which the program does not inherit.</summary>
    private static readonly string[] HiddenPrefixes =
    [
        "Coordination__",
        "Coordination:",
        "ConnectionStrings__coordination",
        "ConnectionStrings:coordination",
        "COORDINATION_MODEL_",
        "COORDINATION_VOTER_",
    ];

    /// <exception cref="GatewayException">The command cannot be executed.</exception>
    public static ProcessTree Start(GatewayOptions options, IPEndPoint address, string token)
    {
        var start = new ProcessStartInfo(FileOf(options), options.Command.Skip(1))
        {
            WorkingDirectory = options.WorkingDirectory,
            UseShellExecute = false,
        };
        foreach (var name in start.Environment.Keys.Where(IsHidden).ToList())
        {
            start.Environment.Remove(name);
        }

        foreach (var (name, value) in options.Environment)
        {
            start.Environment[name] = value;
        }

        start.Environment[GatewayOptions.AddressVariable] = address.ToString();
        start.Environment[GatewayOptions.TokenVariable] = token;
        try
        {
            Launcher.WrapBatchFile(start);
            return new ProcessTree(start, options.Guard, options.Output);
        }
        catch (Exception error) when (error is Win32Exception or InvalidOperationException)
        {
            throw NotStarted(options, error);
        }
    }

    /// <summary>Returns the error for a program that has ended before its <c>hello</c>.</summary>
    public static GatewayException EarlyExit(GatewayOptions options, ProcessTree process) =>
        process.Exited.Exception?.InnerException is { } error
            ? NotStarted(options, error)
            : new GatewayException($"The program has exited with code {process.Exited.Result} before it served any agent.");

    /// <summary>Gives the program time to exit, and then kills it and its descendants.</summary>
    public static async Task EndAsync(ProcessTree process, TimeSpan timeout)
    {
        // If its launcher has exited before, the program is one of the orphans.
        await (process.Exited.IsCompleted ? process.Emptied : process.Exited)
            .WaitAsync(timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await process.DisposeAsync();
    }

    /// <summary>By itself, Windows finds only files that end in <c>.exe</c>. Like <c>cmd</c>, this looks in the current folder first.</summary>
    private static string FileOf(GatewayOptions options)
    {
        var (program, folder) = (options.Command[0], Path.GetFullPath(options.WorkingDirectory ?? "."));
        return OperatingSystem.IsWindows()
            ? Launcher.Find(Path.Combine(".", program), folder) ?? Launcher.Find(program, folder) ?? program
            : program;
    }

    private static GatewayException NotStarted(GatewayOptions options, Exception error) =>
        new($"The program '{options.Command[0]}' cannot be started. {error.Message}", error);

    private static bool IsHidden(string name) =>
        Array.Exists(HiddenPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
}
