using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Coordination.Gateway;
using Coordination.Host.CommandLine;
using Coordination.Host.Development;
using Coordination.Host.Settings;
using Coordination.Monitor;

namespace Coordination.Host.Serving;

/// <summary><c>dev</c>: host, monitor, HTTP API and gateway in one process, on one file.</summary>
internal static class DevCommand
{
    public static Command Build(Terminal terminal)
    {
        var program = new ProgramArgument();
        var port = new Option<int>("--port")
        {
            Description = "The port of the monitor and the API on 127.0.0.1; 0 takes a free one.",
            HelpName = "PORT",
            DefaultValueFactory = _ => 5080,
        };
        var tools = new Option<string?>("--tools")
        {
            Description = $"Entries of the API, beside or instead of the one that each agent gets. Setting {SettingNames.Api}:ToolsFile.",
            HelpName = "FILE",
        };
        var consensus = new Option<string?>("--consensus")
        {
            Description = $"The voters and the ballot policies. Setting {SettingNames.ConsensusFile}.",
            HelpName = "FILE",
        };
        var watch = new Option<bool>("--watch")
        {
            Description = "Restart the program when a source file below the current folder is saved.",
        };
        var watchAlso = new Option<string[]>("--watch-also")
        {
            Description = "Like --watch, and also for the files with such a name, such as '*.md'. Repeatable.",
            HelpName = "PATTERN",
        };
        var callerRole = new Option<string?>("--caller-role")
        {
            Description = $"Give the API's caller only this role instead of all; {DevApplication.NoRole} is an end user without one.",
            HelpName = "ROLE",
        };
        callerRole.AcceptOnlyFromAmong([DevApplication.NoRole, .. MonitorRoles.All.Select(MonitorRoles.NameOf)]);
        var checkReplays = new Option<bool>("--check-replays")
        {
            Description =
                "Compare each resumed step with its suspended execution, which repeats the work outside the context. Needs the defaults 0.7.",
        };
        var command = new Command(
            "dev",
            $"Run a program's agents with a host, the monitor and the HTTP API, on the file {DatabaseFile.OfDev}."
        )
        {
            program,
            program.Mcp,
            port,
            tools,
            consensus,
            watch,
            watchAlso,
            callerRole,
            checkReplays,
        }.WithExamples(
            "coordination dev --watch -- python agent.py",
            "coordination dev --port 5081 --database other.db -- python agent.py"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var arguments = invocation.Arguments;
                var options = program.Read(invocation);
                if (arguments.GetValue(port) is < 0 or > IPEndPoint.MaxPort)
                    throw new CommandFailure(ExitCode.Usage, $"--port must be from 0 to {IPEndPoint.MaxPort}.");
                var settings = DevSettings.Read(
                    invocation,
                    arguments.GetValue(tools),
                    arguments.GetValue(consensus),
                    arguments.GetValue(port)
                );
                using var watcher = WatcherOf(
                    terminal,
                    arguments.GetValue(watch),
                    arguments.GetValue(watchAlso) ?? [],
                    settings.Api!.ToolsFile
                );
                using var interrupts = terminal.IsInteractive ? ExitAtSecondInterrupt(invocation.Output) : null;
                await using var fileLock = FileLock.Take(settings.DatabaseFile!);
                ThrowIfTaken(arguments.GetValue(port));
                await using var service = new Service(invocation, settings, "Coordination.Gateway", settings.Urls);
                var application = new DevApplication(service, arguments.GetValue(callerRole), arguments.GetValue(checkReplays));
                var supervisor = new ProgramSupervisor(options, settings.Gateway, application, service.Log)
                {
                    NextEdit = watcher is null ? null : watcher.NextEdit,
                };
                await supervisor.RunAsync(cancellationToken);
                if (!cancellationToken.IsCancellationRequested)
                    invocation.Output.Note(
                        "A signal to the program has ended `dev`. If a file watcher sent it, use `dev --watch` instead."
                    );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static SourceWatcher? WatcherOf(Terminal terminal, bool watches, string[] patterns, string? toolsFile)
    {
        if (patterns.Any(pattern => pattern != Path.GetFileName(pattern)))
            throw new CommandFailure(ExitCode.Usage, "--watch-also takes a file's name without its folder, such as '*.md'.");
        return watches || patterns.Length > 0
            ? new SourceWatcher(terminal.Folder ?? ".", [.. patterns, Path.GetFileName(toolsFile ?? "")])
            : null;
    }

    /// <summary>A launcher such as npm repeats a terminal's signal at once, so only a later one is a second Ctrl+C.</summary>
    private static PosixSignalRegistration ExitAtSecondInterrupt(Output output)
    {
        long? first = null;
        return PosixSignalRegistration.Create(
            PosixSignal.SIGINT,
            _ =>
            {
                first ??= TimeProvider.System.GetTimestamp();
                if (TimeProvider.System.GetElapsedTime(first.Value) > TimeSpan.FromSeconds(0.5))
                    Environment.Exit(ExitCode.Interrupted);
                output.Note("Press Ctrl+C again to exit without waiting for running steps.");
            }
        );
    }

    /// <summary>The web server starts last, when steps are already running.</summary>
    private static void ThrowIfTaken(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
        }
        catch (SocketException error)
        {
            throw new CommandFailure(ExitCode.Failed, $"Port {port} cannot be used: {error.Message}. Give another one with --port.");
        }
    }
}
