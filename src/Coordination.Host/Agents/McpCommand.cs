using System.CommandLine;
using System.Text;
using Coordination.Host.CommandLine;
using Coordination.Mcp;

namespace Coordination.Host.Agents;

/// <summary><c>mcp</c>: pins the tools of MCP servers in a lock file, and compares the servers with it. It needs no database.</summary>
internal static class McpCommand
{
    public static Command Build(Terminal terminal) =>
        new("mcp", "Pin and check the tools of MCP servers that agents call.") { Pin(terminal), Check(terminal) };

    private static Command Pin(Terminal terminal)
    {
        var name = new Argument<string?>("SERVER")
        {
            Description = "The server's name: 1 to 32 characters from a-z, 0-9 and '-'. Default: all servers of the file.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var program = new Argument<string[]>("COMMAND")
        {
            Description = "After --: the command of a stdio server. It starts in the lock file's folder.",
        };
        var url = new Option<string?>("--url") { Description = "The endpoint of a streamable HTTP server.", HelpName = "URL" };
        var header = new Option<string[]>("--header")
        {
            Description = "An HTTP header whose value comes from a variable, as 'Authorization: Bearer ${NAME}'. Repeatable.",
            HelpName = "HEADER",
        };
        var env = new Option<string[]>("--env")
        {
            Description = "The name of a variable that the command receives. Repeatable.",
            HelpName = "NAME",
        };
        var owner = new Option<string?>("--owner") { Description = "The team that is responsible for the server.", HelpName = "TEAM" };
        var file = FileOption();
        var command = new Command(
            "pin",
            "Write a server's tools to a lock file for review. Pinning again keeps your edits and shows what changed."
        )
        {
            name,
            program,
            url,
            header,
            env,
            owner,
            file,
        }.WithExamples(
            "coordination mcp pin mail --owner messaging --env MAIL_TOKEN -- node mail-server.js",
            "coordination mcp pin crm --url https://crm.example.org/mcp --header 'Authorization: Bearer ${CRM_TOKEN}'",
            "coordination mcp pin"
        );
        Invocation.Attach(
            command,
            terminal,
            (invocation, cancellationToken) =>
            {
                var arguments = invocation.Arguments;
                var given = new ServerAddress
                {
                    Command = arguments.GetValue(program) ?? [],
                    Env = arguments.GetValue(env) ?? [],
                    Url = arguments.GetValue(url),
                    Headers = [.. (arguments.GetValue(header) ?? []).Select(HeaderOf)],
                };
                var (path, server) = (arguments.GetValue(file)!, arguments.GetValue(name));
                var servers = server is not null && !File.Exists(path) ? [] : Read(path);
                if (
                    server is null
                    && (arguments.GetValue(owner) ?? given.Url ?? given.Env.Concat(given.Headers.Select(one => one.Key)).FirstOrDefault())
                        is not null
                )
                    throw new CommandFailure(ExitCode.Usage, "Name the server that these options are for: coordination mcp pin SERVER ...");
                var chosen = server is null ? servers : [Described(servers, server, given, arguments.GetValue(owner))];
                return PinAsync(invocation, path, servers, chosen, cancellationToken);
            }
        );
        return command;
    }

    private static Command Check(Terminal terminal)
    {
        var name = new Argument<string?>("SERVER") { Description = "Default: all servers of the file.", Arity = ArgumentArity.ZeroOrOne };
        var file = FileOption();
        var command = new Command(
            "check",
            "Compare servers with their pins. Exit code 1 if a tool was added, changed or removed, 5 if a server is unreachable."
        )
        {
            name,
            file,
        }.WithExamples("coordination mcp check", "coordination mcp check mail --file src/Support/mcp.lock.json --json");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (path, only) = (invocation.Arguments.GetValue(file)!, invocation.Arguments.GetValue(name));
                var servers = Read(path);
                if (only is not null && servers.All(server => server.Name != only))
                    throw new CommandFailure(
                        ExitCode.NotFound,
                        $"{path} has no server '{only}'{Nearest.Hint(only, servers.Select(server => server.Name))}."
                    );
                List<Report> reports = [];
                foreach (var server in servers.Where(server => only is null || server.Name == only))
                {
                    var (tools, failure) = await ListAsync(invocation, path, server, cancellationToken);
                    reports.Add(
                        new Report(server.Name, server.Included.Count(), tools is null ? [] : PinRules.Compare(server, tools), failure)
                    );
                }

                var differs = reports.Exists(report => report.Changes.Count > 0);
                Show(invocation.Output, path, reports, differs ? ["Review the changes with `coordination mcp pin`."] : []);
                return differs ? ExitCode.Failed
                    : reports.Exists(report => report.Error is not null) ? ExitCode.Unreachable
                    : ExitCode.Ok;
            }
        );
        return command;
    }

    private static async Task<int> PinAsync(
        Invocation invocation,
        string path,
        IReadOnlyList<ServerPin> servers,
        IReadOnlyList<ServerPin> chosen,
        CancellationToken cancellationToken
    )
    {
        if (!Directory.Exists(FolderOf(path)) || Directory.Exists(path))
            throw new CommandFailure(ExitCode.Usage, $"--file {path} must name a file in a folder that exists.");
        var pinned = servers.ToDictionary(server => server.Name, StringComparer.Ordinal);
        List<Report> reports = [];
        List<string> conflicts = [];
        foreach (var server in chosen)
        {
            var (tools, failure) = await ListAsync(invocation, path, server, cancellationToken);
            var (updated, changes) = PinRules.Update(
                server,
                tools ?? throw new CommandFailure(ExitCode.Unreachable, $"{failure}\n{path} was not changed.")
            );
            pinned[server.Name] = updated;
            var entry = LockWriter.TextOf([updated]);
            foreach (
                var (variable, _) in SettingsOf(invocation, path, server, new RecentOutput())
                    .Secrets.Where(secret => entry.Contains(secret.Value, StringComparison.Ordinal))
            )
                throw new CommandFailure(
                    ExitCode.Failed,
                    $"{path} was not changed: it would contain the value of {variable}. In a command or URL, write '${{{variable}}}' in single quotes."
                );
            reports.Add(new Report(server.Name, updated.Included.Count(), changes, Error: null));
            foreach (var tool in updated.Tools)
            {
                if (tool.Conflict(server.Name) is var (member, problem))
                    conflicts.Add($"Edit {path} before you use it: servers.{server.Name}.tools.{tool.Name}.{member} {problem}.");
            }
        }

        var text = LockWriter.TextOf(pinned.Values);
        if (Encoding.UTF8.GetByteCount(text) > FileLimits.McpLock << 20)
            throw new CommandFailure(ExitCode.Failed, $"{path} was not changed: it would be larger than {FileLimits.McpLock} MB.");
        try
        {
            LockWriter.Write(path, text);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Failed, $"{path} cannot be written: {error.Message}", inner: error);
        }

        List<string> advice =
        [
            .. chosen.Where(server => server.Owner is null).Select(server => $"{server.Name} has no owner. Name one with --owner."),
            .. conflicts,
        ];
        if (reports.Exists(report => report.Changes.Count > 0))
            advice.Add(
                $"Wrote {path}. Review each description and class before you commit it: a proposed class is only the server's own claim."
            );
        Show(invocation.Output, path, reports, advice);
        return conflicts.Count > 0 ? ExitCode.Failed : ExitCode.Ok;
    }

    /// <summary>Applies the command line to a server's entry. What it does not name stays as it is.</summary>
    private static ServerPin Described(IReadOnlyList<ServerPin> servers, string name, ServerAddress given, string? owner)
    {
        if ((ServerPin.NameProblem(name) ?? (owner is null ? null : ServerPin.OwnerProblem(owner))) is { } invalid)
            throw new CommandFailure(ExitCode.Usage, $"The server cannot be pinned: {invalid}.");
        if (given.Command is [['-', ..] option, ..])
            throw new CommandFailure(ExitCode.Usage, $"'{option.Split('=')[0]}' is not an option of `coordination mcp pin`.");
        var known = servers.FirstOrDefault(server => server.Name == name);
        if (known is null && servers.Count >= ServerPin.MaxServers)
            throw new CommandFailure(ExitCode.Usage, $"A lock file has at most {ServerPin.MaxServers} servers. Use another --file.");
        var address = given is { Command: [], Url: null }
            ? known?.Address
                ?? throw new CommandFailure(ExitCode.Usage, $"'{name}' is not pinned yet. Give its --url, or its command after --.")
            : given;
        // The credentials of one endpoint are not sent to another, unless they are named again.
        address = address with
        {
            Env = given.Env.Count > 0 || address.Url is not null ? given.Env : known?.Address.Env ?? [],
            Headers = given.Headers.Count > 0 || address.Url != known?.Address.Url ? given.Headers : known?.Address.Headers ?? [],
        };
        return address.Problem() is var (member, problem)
            ? throw new CommandFailure(ExitCode.Usage, $"The server cannot be pinned: \"{member}\" {problem}.")
            : (known ?? new ServerPin(name, address)) with
            {
                Address = address,
                Owner = owner ?? known?.Owner,
            };
    }

    private static async Task<(IReadOnlyDictionary<string, ToolDefinition>? Tools, string? Failure)> ListAsync(
        Invocation invocation,
        string path,
        ServerPin server,
        CancellationToken cancellationToken
    )
    {
        var output = new RecentOutput();
        var (tools, failure) = await ServerProbe.ListAsync(SettingsOf(invocation, path, server, output), cancellationToken);
        return (tools, failure is null ? null : string.Join('\n', [failure, .. output.Lines.Select(Harmless.Quoted)]));
    }

    private static ServerSettings SettingsOf(Invocation invocation, string path, ServerPin server, ILogger logger)
    {
        var options = new PinnedServerOptions { Variables = invocation.Terminal.Environment.GetValueOrDefault };
        options.ConnectTimeout = invocation.MaxWait(absent: null) is { Ticks: > 0 } maxWait ? maxWait : options.ConnectTimeout;
        return new ServerSettings(server.Name, server.Address, FolderOf(path), options, logger);
    }

    private static void Show(Output output, string path, List<Report> reports, IReadOnlyList<string> advice) =>
        output.Show(
            new
            {
                File = path,
                Servers = reports,
                Advice = advice,
            },
            _ =>
            {
                if (reports.Count == 0)
                    output.Line($"{path} has no servers.");
                foreach (var report in reports)
                {
                    var state = report.Changes.Count == 0 ? "no changes" : Counted(report.Changes.Count, "change");
                    output.Lines($"{report.Server}: {report.Error ?? $"{Counted(report.Tools, "tool")} pinned, {state}"}");
                    foreach (var change in report.Changes)
                        output.Line(
                            Text.Bounded(
                                $"  {change.Kind} {change.Tool}{(change.Details.Count > 0 ? ": " : "")}{string.Join("; ", change.Details)}",
                                2_000
                            )
                        );
                }

                foreach (var line in advice)
                    output.Line(line);
            }
        );

    private static string Counted(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    private static IReadOnlyList<ServerPin> Read(string path)
    {
        try
        {
            return LockReader.Read(path);
        }
        catch (InvalidDataException invalid)
        {
            throw new CommandFailure(ExitCode.Usage, invalid.Message, inner: invalid);
        }
    }

    private static string FolderOf(string path) => Path.GetDirectoryName(Path.GetFullPath(path)) ?? path;

    private static KeyValuePair<string, string> HeaderOf(string header) =>
        header.Split(':', 2, StringSplitOptions.TrimEntries) is [var name, var value] ? new(name, value) : new("", "");

    private static Option<string> FileOption()
    {
        var file = new Option<string>("--file")
        {
            Description = "The lock file.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "mcp.lock.json",
        };
        file.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var path }] && string.IsNullOrWhiteSpace(path))
                result.AddError("--file is empty.");
        });
        return file;
    }

    private sealed record Report(string Server, int Tools, IReadOnlyList<ToolChange> Changes, string? Error);

    /// <summary>Keeps a server's last lines of output, which usually say why it did not start.</summary>
    private sealed class RecentOutput : ILogger
    {
        private readonly System.Collections.Concurrent.ConcurrentQueue<string> lines = new();

        public IEnumerable<string> Lines => lines;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            lines.Enqueue(formatter(state, exception).Split(": ", 2)[^1]);
            if (lines.Count > 20)
                lines.TryDequeue(out _);
        }
    }
}
