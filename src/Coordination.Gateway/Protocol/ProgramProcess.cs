using System.ComponentModel;
using System.Diagnostics;
using System.Net;

namespace Coordination.Gateway;

/// <summary>Starts and ends the program's process.</summary>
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
    ];

    /// <exception cref="GatewayException">The command cannot be executed.</exception>
    public static Process Start(GatewayOptions options, IPEndPoint address, string token)
    {
        var start = new ProcessStartInfo(options.Command[0], options.Command.Skip(1))
        {
            WorkingDirectory = options.WorkingDirectory,
            RedirectStandardOutput = options.Output is not null,
            RedirectStandardError = options.Output is not null,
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
            var process = Process.Start(start)!;
            if (options.Output is { } output)
            {
                Forward(process, output);
            }

            return process;
        }
        catch (Exception error) when (error is Win32Exception or InvalidOperationException)
        {
            throw new GatewayException($"The program '{options.Command[0]}' cannot be started. {error.Message}", error);
        }
    }

    /// <summary>Gives the process time to exit, and then kills it.</summary>
    public static async Task EndAsync(Process process, TimeSpan patience)
    {
        await process.WaitForExitAsync().WaitAsync(patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
        }
    }

    private static bool IsHidden(string name) =>
        Array.Exists(HiddenPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    private static void Forward(Process process, Action<string> output)
    {
        process.OutputDataReceived += Receive;
        process.ErrorDataReceived += Receive;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();

        void Receive(object sender, DataReceivedEventArgs line)
        {
            if (line.Data is { } text)
            {
                output(text);
            }
        }
    }
}
