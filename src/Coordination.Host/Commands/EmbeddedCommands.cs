using System.CommandLine;
using System.CommandLine.Parsing;

namespace Coordination.Host.CommandLine;

/// <summary>Decides which commands may use a SQLite file. A command that is not listed here is refused.</summary>
internal static class EmbeddedCommands
{
    /// <summary>Commands that write nothing, except an audit entry for a payload that they show.</summary>
    public static IReadOnlyList<string> Reading { get; } =
    [
        "admission list",
        "audit list",
        "backends list",
        "backends show",
        "ballots compare",
        "ballots independence",
        "ballots list",
        "ballots show",
        "ballots verify",
        "budgets list",
        "budgets show",
        "contracts export",
        "contracts list",
        "contracts show",
        "dead-letters list",
        "dead-letters show",
        "deployment check",
        "effects export",
        "effects list",
        "erasures export",
        "journal show",
        "journal verify",
        "locks list",
        "locks show",
        "operations list",
        "operations show",
        "prices list",
        "records history",
        "records list",
        "records show",
        "registry list",
        "registry orphans",
        "registry users",
        "restore save",
        "restore status",
        "runs export",
        "runs list",
        "runs show",
        "runs watch",
        "schedules list",
        "schedules show",
        "spend",
        "stops",
        "timers list",
    ];

    /// <summary>
    /// The application's row locks and caches exist only in its process. Add a command only together with a test that runs it as a second process
    /// beside a running application.
    /// </summary>
    public static IReadOnlyList<string> Writing { get; } =
    [
        "runs answer",
        "runs cancel",
        "runs undo",
        "runs again",
        "runs continue",
        "effects resolve",
        "effects reconcile",
        "effects release",
        "ballots answer",
        "stop",
        "resume",
        "prices import",
        "schedules add",
        "schedules pause",
        "schedules resume",
        "schedules run",
        "schedules delete",
        "admission set",
        "admission remove",
        "budgets set",
        "budgets raise",
        "budgets cancel",
        "budgets remove",
        "contracts accept",
        "runs erase",
        "records erase",
        "erasures apply",
        "restore begin",
        "restore finish",
    ];

    /// <exception cref="CommandFailure">The command does not work on a file; the message says why.</exception>
    public static void ThrowIfRefused(ParseResult arguments)
    {
        var name = NameOf(arguments.CommandResult);
        var reason = name switch
        {
            "migrate" when arguments.GetValue<bool>("--check") => null,
            "migrate" => "the application creates and migrates its file when it starts. `migrate --check` works",
            "host" => "the application that owns the file is its only host",
            "gateway" => "a worker needs PostgreSQL and RabbitMQ. `coordination serve` runs a program on a file",
            "monitor" => "only the application that owns the file can serve its monitor",
            "runs watch" when arguments.GetValue<bool>("--feed") || arguments.GetValue<string>("--after") is not null =>
                "with --feed or --after it reads a live feed, which only the application that owns the file can do. Omit both",
            "agents list" or "agents show" => "it reads only PostgreSQL. Use `registry list` or the application's monitor",
            _ when name.StartsWith("teams ", StringComparison.Ordinal) || name is "setup apply" => "teams need PostgreSQL and RabbitMQ",
            _ when Reading.Contains(name, StringComparer.Ordinal) || Writing.Contains(name, StringComparer.Ordinal) => null,
            _ => "it can change data, and some of the application's locks exist only inside its process. "
                + $"Use the application's monitor or its clients. These changes work: {string.Join(", ", Writing)}",
        };
        if (reason is not null)
            throw new CommandFailure(ExitCode.Usage, $"`coordination {name}` is refused on a SQLite file: {reason}.");
    }

    public static string NameOf(CommandResult command) =>
        command.Parent is CommandResult { Parent: not null } group ? $"{NameOf(group)} {command.Command.Name}" : command.Command.Name;
}
