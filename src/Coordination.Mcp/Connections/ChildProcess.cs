using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Coordination.Mcp;

/// <summary>The process of a stdio server. It gets a minimal environment, and ends with this process even if that is killed.</summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    private const string Shell = "/bin/sh";

    /// <summary>Waits on a pipe from this process. A line means "kill now"; the end of the pipe means that this process has died.</summary>
    private const string WatchdogScript = "trap '' INT TERM HUP; read -r line || sleep 1; kill -s KILL -- \"$1\" 2>/dev/null";

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly string[] Inherited = OperatingSystem.IsWindows()
        ?
        [
            "PATH",
            "PATHEXT",
            "SYSTEMROOT",
            "SYSTEMDRIVE",
            "COMSPEC",
            "TEMP",
            "TMP",
            "USERNAME",
            "USERPROFILE",
            "APPDATA",
            "LOCALAPPDATA",
            "PROGRAMDATA",
            "PROGRAMFILES",
            "PROGRAMFILES(X86)",
            "WINDIR",
            "HOMEDRIVE",
            "HOMEPATH",
            "PROCESSOR_ARCHITECTURE",
            "DOTNET_ROOT",
        ]
        : ["PATH", "HOME", "USER", "LOGNAME", "SHELL", "TERM", "LANG", "LC_ALL", "TZ", "TMPDIR", "DOTNET_ROOT"];

    private readonly Process process;
    private readonly Process? watchdog;
    private readonly WindowsJob? job;

    /// <summary>In a job or a session of its own, the server and its children can be killed together, and Ctrl+C does not interrupt its calls.</summary>
    private ChildProcess(ProcessStartInfo start)
    {
        process = new Process { StartInfo = start };
        if (OperatingSystem.IsWindows())
        {
            job = new WindowsJob(process);
        }
        else
        {
            process.Start();
            watchdog = StartWatchdog(Group);
        }

        (Input, Output, Error) = (process.StandardInput.BaseStream, process.StandardOutput.BaseStream, process.StandardError.BaseStream);
    }

    public Stream Input { get; }

    public Stream Output { get; }

    public Stream Error { get; }

    /// <summary>The server's process group, as <c>kill</c> names it.</summary>
    private string Group => (-process.Id).ToString(CultureInfo.InvariantCulture);

    /// <exception cref="ServerFault">The program cannot be started.</exception>
    public static ChildProcess Start(ServerSettings settings)
    {
        var (named, command) = (Text.Bounded(settings.Address.Command[0], 100), settings.Address.Command.Select(settings.Expand).ToList());
        command[0] =
            Launcher.Find(command[0], settings.Folder) ?? throw new ServerFault($"cannot be started: the program '{named}' was not found");
        var start = StartInfo(command);
        (start.WorkingDirectory, start.RedirectStandardError) = (settings.Folder, true);
        foreach (var name in settings.Address.Env)
        {
            if ((name.EndsWith('?') ? settings.Options.Variables(name[..^1]) : settings.Variable(name)) is { } value)
            {
                start.Environment[name.TrimEnd('?')] = value;
            }
        }

        try
        {
            Launcher.WrapBatchFile(start);
            return new ChildProcess(start);
        }
        catch (Win32Exception error) when (error.NativeErrorCode == 0)
        {
            throw new ServerFault($"cannot be started: the program '{named}' was refused. {error.Message}");
        }
        catch (Win32Exception error)
        {
            throw new ServerFault($"cannot be started: the program '{named}' failed with system error {error.NativeErrorCode}");
        }
    }

    public async Task<int> ExitAsync(CancellationToken cancellationToken)
    {
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode;
    }

    /// <summary>Closes the server's input, which asks it to exit. After a grace period it sends SIGTERM, and after another it kills what is left.</summary>
    public async ValueTask DisposeAsync()
    {
        await IgnoringErrorsAsync(async () => await Input.DisposeAsync());
        await IgnoringErrorsAsync(() => process.WaitForExitAsync().WaitAsync(Grace));
        await IgnoringErrorsAsync(TerminateAsync);
        await IgnoringErrorsAsync(() => Task.Run(() => process.Kill(entireProcessTree: true)));
        if (OperatingSystem.IsWindows())
        {
            await job!.DisposeAsync();
        }
        else if (watchdog is not null)
        {
            await IgnoringErrorsAsync(watchdog.StandardInput.WriteLineAsync);
            await IgnoringErrorsAsync(() => watchdog.WaitForExitAsync().WaitAsync(Grace));
            await IgnoringErrorsAsync(async () => await watchdog.StandardInput.DisposeAsync());
            watchdog.StandardOutput.Dispose();
            watchdog.Dispose();
        }

        await Output.DisposeAsync();
        await Error.DisposeAsync();
        process.Dispose();
    }

    /// <summary>.NET cannot signal a process group, so the shell does.</summary>
    private async Task TerminateAsync()
    {
        if (watchdog is not null && !process.HasExited)
        {
            using var kill = Process.Start(StartInfo([Shell, "-c", "kill -s TERM -- \"$1\" 2>/dev/null", "mcp-stop", Group]));
            await process.WaitForExitAsync().WaitAsync(Grace);
        }
    }

    private static Process? StartWatchdog(string group)
    {
        try
        {
            return Process.Start(StartInfo([Shell, "-c", WatchdogScript, "mcp-watchdog", group]));
        }
        catch (Win32Exception)
        {
            // An image without a shell. The server still sees the end of its input.
            return null;
        }
    }

    private static ProcessStartInfo StartInfo(List<string> command)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            CreateNoWindow = true,
            StartDetached = !OperatingSystem.IsWindows(),
        };
        start.Environment.Clear();
        foreach (var name in Inherited)
        {
            if (Environment.GetEnvironmentVariable(name) is { } value)
            {
                start.Environment[name] = value;
            }
        }

        return start;
    }

    private static async Task IgnoringErrorsAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception error)
            when (error is IOException or TimeoutException or InvalidOperationException or Win32Exception or AggregateException)
        {
            // The process has gone already, or the next step deals with it.
        }
    }
}
