using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Backends;

/// <summary><c>backends</c>: the limits and circuit breakers of models and providers.</summary>
internal static class BackendsCommand
{
    public static Command Build(Terminal terminal) =>
        new("backends", "Show and set the limits of models and providers, and reset their circuit breakers.")
        {
            List(terminal),
            Show(terminal),
            Set(terminal),
            Reset(terminal),
            Remove(terminal),
        };

    private static Command List(Terminal terminal)
    {
        var command = new Command("list", "List the backends, with one row for each team that uses them.").WithExamples(
            "coordination backends list",
            "coordination backends list --json"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var rows = (await admin.Backends.ListAsync(cancellationToken)).Select(BackendView.Of).ToList();
                invocation.Output.Show(rows, _ => BackendPrinter.List(rows, invocation.Output));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Show(Terminal terminal)
    {
        var name = Name();
        var command = new Command("show", "Show a backend's limits, open breakers and model versions, for each team.")
        {
            name,
        }.WithExamples("coordination backends show openai");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var found = await FindAsync(admin, invocation.Arguments.GetValue(name)!, cancellationToken);
                invocation.Output.Show(found.Select(BackendView.Of), _ => BackendPrinter.Show(found, invocation.Output));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Set(Terminal terminal)
    {
        var (name, options, note) = (Name(), new SettingOptions(), Note());
        var command = new Command("set", "Declare a backend or change its limits. Omitted values stay, and `none` clears a value.")
        {
            name,
            options.Concurrency,
            options.CallsPerMinute,
            options.TokensPerMinute,
            options.SlowAfter,
            options.Weights,
            note,
        }
            .WithNotes(
                "These values take precedence over those in code. Workers apply a change within a second.",
                "Undeclared model endpoints are listed as model:HOST/PATH/MODEL. You can show and reset them, but not set their limits."
            )
            .WithExamples(
                "coordination backends set openai --concurrency 40 --tokens-per-minute 2000000",
                "coordination backends set openai --concurrency none --weight payments=3 --weight research=1"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (backend, output) = (invocation.Arguments.GetValue(name)!, invocation.Output);
                var given = options.Apply(invocation.Arguments, new BackendSettings());
                if (given.Problem(backend) is { } problem)
                    throw new CommandFailure(ExitCode.Usage, problem);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var known = await admin.Backends.ListAsync(cancellationToken);
                await CheckTeamsAsync(admin, [.. given.Weights.Keys], cancellationToken);
                var limits = await admin.BackendService.SetAsync(
                    AdminClient.User,
                    backend,
                    stored => options.Apply(invocation.Arguments, stored),
                    invocation.Arguments.GetValue(note),
                    cancellationToken
                );
                var settings = BackendService.Describe(limits);
                output.Show(new { name = backend, limits }, _ => output.Line($"Set backend '{backend}': {settings}."));
                if (!known.Any(one => one.Name == backend))
                    output.Note(
                        $"Backend '{backend}' is new{Hint(backend, known)}. It applies to calls that name it in AtBackend or EffectTool.Backend."
                    );
                if (limits is { Weights.Count: > 0, Concurrency: null, CallsPerMinute: null, TokensPerMinute: null })
                    output.Note("The weights have no effect until this command sets a limit.");
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Reset(Terminal terminal)
    {
        var (name, note) = (Name(), Note());
        var command = new Command("reset", "Close a backend's breakers and forget what was learned about it, for all teams.")
        {
            name,
            note,
        }.WithExamples("coordination backends reset openai --note \"the outage is over\"");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (backend, output) = (invocation.Arguments.GetValue(name)!, invocation.Output);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                await FindAsync(admin, backend, cancellationToken);
                var reset = await admin.BackendService.ResetAsync(
                    AdminClient.User,
                    backend,
                    invocation.Arguments.GetValue(note),
                    cancellationToken
                );
                output.Show(
                    new { name = backend, reset },
                    _ =>
                        output.Line(
                            reset
                                ? $"Reset backend '{backend}'. Its breakers are closed, and its learned limit and pause are forgotten."
                                : $"Backend '{backend}' has no state to reset."
                        )
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Remove(Terminal terminal)
    {
        var (name, note) = (Name(), Note());
        var command = new Command("remove", "Remove what `backends set` has stored. A declaration in code stays.") { name, note }
            .WithNotes("Model calls that name the backend then fail, unless their program declares it.")
            .WithExamples("coordination backends remove openai");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (backend, output) = (invocation.Arguments.GetValue(name)!, invocation.Output);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var found = await FindAsync(admin, backend, cancellationToken);
                var stored = found[0].Set is { } set ? BackendLimits.Of(set) : null;
                if (
                    stored is null
                    || !await admin.BackendService.RemoveAsync(
                        AdminClient.User,
                        backend,
                        stored,
                        invocation.Arguments.GetValue(note),
                        cancellationToken
                    )
                )
                {
                    throw new CommandFailure(
                        ExitCode.NotFound,
                        $"Backend '{backend}' has no settings from `backends set`. `coordination backends reset` forgets its state."
                    );
                }
                var settings = BackendService.Describe(stored);
                output.Show(
                    new { name = backend, removed = true },
                    _ => output.Line($"Removed the settings of backend '{backend}': {settings}.")
                );
                if (found.Any(one => one is { Processes: > 0, InCode: null }))
                    output.Note("Running workers use this backend without declaring it in code. Their model calls that name it now fail.");
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Argument<string> Name() => new("NAME") { Description = "The backend's name." };

    private static Option<string?> Note() => new("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };

    private static string Hint(string name, IEnumerable<BackendStatus> known) =>
        Nearest.Hint(name, known.Select(one => Text.Bounded(one.Name, 200)));

    private static async Task<List<BackendStatus>> FindAsync(AdminClient admin, string name, CancellationToken cancellationToken)
    {
        var known = await admin.Backends.ListAsync(cancellationToken);
        return known.Where(one => one.Name == name).ToList() is [_, ..] found
            ? found
            : throw new CommandFailure(
                ExitCode.NotFound,
                $"There is no backend '{Text.Bounded(name, 200)}'{Hint(name, known)}. `coordination backends list` shows the names."
            );
    }

    private static async Task CheckTeamsAsync(AdminClient admin, string[] names, CancellationToken cancellationToken)
    {
        var teams = (await admin.Teams.ListAsync(cancellationToken)).Select(team => team.Name).ToList();
        if (names.FirstOrDefault(name => !teams.Contains(name)) is { } unknown)
        {
            throw new CommandFailure(
                ExitCode.NotFound,
                $"There is no team '{Text.Bounded(unknown, 64)}'{Nearest.Hint(unknown, teams)}. `coordination teams list` shows the names."
            );
        }
    }
}
