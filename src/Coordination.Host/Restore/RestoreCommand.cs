using System.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.CommandLine;

/// <summary><c>restore</c>: the steps before and after a database is replaced with its backup.</summary>
internal static class RestoreCommand
{
    private static Viewer Operator => AdminClient.User;

    public static Command Build(Terminal terminal) =>
        new("restore", "Resume work safely after restoring a backup.")
        {
            Save(terminal),
            Begin(terminal),
            Status(terminal),
            Finish(terminal),
        };

    private static Command Save(Terminal terminal)
    {
        var since = new Option<string?>("--since")
        {
            Description = "Omit runs and effects before this time or age, such as 2d. It must precede the backup.",
            HelpName = "TIME",
        };
        return Invocation.Attach(
            new Command(
                "save",
                "On the old database: print its cancellations, stops, erasures, effects and spend as JSON, without content."
            )
            {
                since,
            }.WithExamples("coordination restore save --since 2d"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (text, now) = (invocation.Arguments.GetValue(since), TimeProvider.System.GetUtcNow());
                var start = text?.Contains('-', StringComparison.Ordinal) is true
                    ? Times.Moment("--since", text, now)
                    : now - Times.Duration("--since", text);
                if (start > now)
                    throw new CommandFailure(ExitCode.Usage, "--since is in the future. Give a time before the backup.");
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                terminal.WriteJson((await admin.Restore.SaveAsync(start?.ToUniversalTime(), cancellationToken)).ToJson());
            }
        );
    }

    private static Command Begin(Terminal terminal) =>
        WithFile(
            new("begin", "On the restored database, before any host starts: pause all work, raise the fencing tokens and apply the file."),
            terminal,
            async (invocation, service, file, cancellationToken) =>
            {
                await service.BeginAsync(file, Operator, cancellationToken);
                RestorePrinter.Show(invocation.Output, await service.ReportAsync(file, cancellationToken));
            }
        );

    private static Command Status(Terminal terminal) =>
        WithFile(
            new("status", "Show what a restore waits for, what it has lost and what would be repeated."),
            terminal,
            async (invocation, service, file, cancellationToken) =>
                RestorePrinter.Show(invocation.Output, await service.ReportAsync(file, cancellationToken))
        );

    private static Command Finish(Terminal terminal)
    {
        var accept = new Option<bool>("--accept-repeats") { Description = "Resume although some effects will happen twice." };
        var decideAgain = new Option<bool>("--decide-again")
        {
            Description = "Resume although people and voters will be asked what they had already decided.",
        };
        var timeout = new Option<long?>("--timeout")
        {
            Description = "How long to wait for the hosts before refusing. Default: 60.",
            HelpName = "SECONDS",
        }.Within(0, 86_400, "--timeout must be from 0 to 86400 seconds.", Times.Second);
        return WithFile(
            new("finish", "While a host runs: complete the cancellations and erasures, then end only the restore's own pauses.")
            {
                accept,
                decideAgain,
                timeout,
            },
            terminal,
            async (invocation, service, file, cancellationToken) =>
            {
                var (given, output) = (invocation.Arguments, invocation.Output);
                var wait = TimeSpan.FromSeconds(given.GetValue(timeout) ?? 60);
                var finished = await service.FinishAsync(
                    file,
                    given.GetValue(accept),
                    given.GetValue(decideAgain),
                    wait,
                    Operator,
                    cancellationToken
                );
                var report = await service.ReportAsync(file: null, cancellationToken);
                output.Show(
                    new
                    {
                        finished,
                        report.OtherStops,
                        report.PausedSchedules,
                    },
                    _ =>
                    {
                        output.Line(finished ? "The restore is finished, and work resumes." : "No restore is in progress.");
                        RestorePrinter.Pauses(output, report);
                    }
                );
            }
        );
    }

    private static Command WithFile(
        Command command,
        Terminal terminal,
        Func<Invocation, RestoreService, RestoreFile?, CancellationToken, Task> body
    )
    {
        var path = new Argument<string?>("FILE")
        {
            Description = "The output of `restore save`; - reads standard input. Omit it only if the old database is lost.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        command.Add(path);
        return Invocation.Attach(
            command.WithExamples($"coordination restore {command.Name} later.json"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var file = invocation.Arguments.GetValue(path) is { } name
                    ? RestoreFile.Parse(await InputFile.ReadAsync(name, terminal, FileLimits.Export, cancellationToken))
                    : null;
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                await body(invocation, admin.Restore, file, cancellationToken);
            }
        );
    }
}
