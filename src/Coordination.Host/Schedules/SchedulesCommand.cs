using System.CommandLine;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Host.Locks;
using Coordination.Host.Runs;
using Coordination.Host.Serving;
using Coordination.Monitor;
using Coordination.Workers;

namespace Coordination.Host.Schedules;

/// <summary><c>schedules</c>: plans that start at the times of a cron expression.</summary>
internal static class SchedulesCommand
{
    private static Viewer Operator => AdminClient.User;

    public static Command Build(Terminal terminal) =>
        new("schedules", "Start a plan at the times of a cron expression.")
        {
            Add(terminal),
            List(terminal),
            OfOne(terminal, "show", "Show a schedule with its next five times and its last run.", ShowAsync, isAudited: false),
            OfOne(
                terminal,
                "pause",
                "Stop starting runs. Runs that have started continue.",
                target => SetPausedAsync(target, paused: true)
            ),
            OfOne(
                terminal,
                "resume",
                "Continue with the next occurrence, without catching up.",
                target => SetPausedAsync(target, paused: false)
            ),
            OfOne(terminal, "run", "Submit an extra run now, also while the schedule is paused, and print its id.", RunAsync),
            OfOne(terminal, "delete", "Delete a schedule. Runs that have started continue.", DeleteAsync),
        };

    /// <summary>Turns <c>--cron @daily</c> into one word, because the parser reads a word that begins with @ as the name of a response file.</summary>
    public static List<string> JoinMacros(string[] args)
    {
        var words = new List<string>();
        foreach (var word in args)
        {
            if (words is [.., "--cron"] && word.StartsWith('@') && !words.Contains("--"))
                words[^1] = $"--cron={word}";
            else
                words.Add(word);
        }
        return words;
    }

    private static Command Add(Terminal terminal)
    {
        var names = Names();
        var file = new Argument<string>("FILE")
        {
            Description = "The plan as JSON; - reads standard input. {scheduledAt} in an input is replaced by the occurrence.",
        };
        var cron = Text(
            "--cron",
            "EXPRESSION",
            "Five fields in quotes (minute, hour, day of month, month, day of week), or a macro such as @daily."
        );
        cron.Required = true;
        var zone = Text("--zone", "ZONE", "The IANA time zone of the expression, for example Europe/Berlin. Default: UTC.");
        var overlap = Text(
            "--overlap",
            "RULE",
            "What an occurrence does while an earlier run has not ended: skip or allow. Default: skip."
        );
        overlap.AcceptOnlyFromAmong("skip", "allow");
        var catchUp = Text(
            "--catch-up",
            "DURATION",
            "How late the latest occurrence may still start after an outage, for example 30m or 2d. Default: 1h."
        );
        var deadline = Text(
            "--deadline",
            "DURATION",
            "How long after its occurrence a run expires, unless the plan's deadline is earlier."
        );
        var budget = Text("--budget", "USD", "The most that each run may spend, in US dollars. Overrides the plan's budget.usd.");
        var priority = Text("--priority", "PRIORITY", "The priority of the runs: low, normal or high. Default: normal.");
        priority.AcceptOnlyFromAmong("low", "normal", "high");
        var fairnessKey = Text("--fairness-key", "KEY", "The fairness key of the runs.");
        return Invocation.Attach(
            new Command(
                "add",
                "Add a schedule or replace its plan and options, and print its next five times. A paused schedule stays paused."
            )
            {
                names.Name,
                file,
                cron,
                zone,
                names.Tenant,
                overlap,
                catchUp,
                deadline,
                budget,
                priority,
                fairnessKey,
                names.Note,
            }.WithExamples(
                "coordination schedules add nightly plan.json --cron \"30 2 * * *\" --zone Europe/Berlin",
                "coordination schedules add sync plan.json --cron \"*/15 * * * MON-FRI\" --deadline 10m --budget 2"
            ),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (arguments, output) = (invocation.Arguments, invocation.Output);
                var (tenant, name) = Key(names, invocation);
                var options = new ScheduleOptions
                {
                    Cron = arguments.GetValue(cron)!,
                    Zone = arguments.GetValue(zone) ?? "UTC",
                    Tenant = tenant,
                    Overlap = arguments.GetValue(overlap) == "allow" ? ScheduleOverlap.Allow : ScheduleOverlap.Skip,
                    Deadline = Times.Duration(deadline.Name, arguments.GetValue(deadline)),
                    Priority = arguments.GetValue(priority) is { } level ? Enum.Parse<RunPriority>(level, ignoreCase: true) : null,
                    FairnessKey = arguments.GetValue(fairnessKey),
                };
                options = options with { CatchUp = Times.Duration(catchUp.Name, arguments.GetValue(catchUp)) ?? options.CatchUp };
                var usd = Amounts.Usd(budget.Name, arguments.GetValue(budget));
                var plan = await PlanFile.ReadAsync(arguments.GetValue(file)!, terminal, ScheduleRuns.Requester(name), cancellationToken);
                if (usd is not null)
                    plan = plan with { Budget = (plan.Budget ?? new RunBudget()) with { Usd = usd } };
                var schedule = Valid(() => Schedule.Define(name, plan, options));
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var change = await admin.Schedules.PutAsync(Operator, schedule, arguments.GetValue(names.Note), cancellationToken);
                output.Note(
                    $"Schedule '{name}' {(change == ScheduleChange.Unchanged ? "is unchanged" : change == ScheduleChange.Added ? "was added" : "was replaced")}."
                );
                var known = await admin.Runs.GetAgentTypesAsync(cancellationToken);
                foreach (var type in plan.Steps.Select(step => step.AgentType).Except(known, StringComparer.Ordinal))
                    output.Note($"No agent of type '{type}' has registered yet. Until one has, the host may reject the schedule's runs.");
                await ShowAsync(new Target(admin, output, tenant, name, Note: null, cancellationToken));
            }
        );
    }

    private static Command List(Terminal terminal)
    {
        var names = Names();
        return Invocation.Attach(
            new Command("list", "List the schedules with their next time and their last run.")
            {
                names.Prefix,
                names.OnlyTenant,
                names.Limit,
            }.WithExamples("coordination schedules list", "coordination schedules list --tenant acme --json"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var query = names.Query(invocation);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                SchedulePrinter.List((await admin.Schedules.PageAsync(query, cancellationToken)).Rows, query.Size, invocation.Output);
            }
        );
    }

    private static Command OfOne(Terminal terminal, string verb, string description, Func<Target, Task> act, bool isAudited = true)
    {
        var names = Names();
        var command = new Command(verb, description) { names.Name, names.Tenant }.WithExamples($"coordination schedules {verb} nightly");
        if (isAudited)
            command.Add(names.Note);
        return Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (tenant, name) = Key(names, invocation);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var note = isAudited ? invocation.Arguments.GetValue(names.Note) : null;
                await act(new Target(admin, invocation.Output, tenant, name, note, cancellationToken));
            }
        );
    }

    private static async Task ShowAsync(Target target) =>
        SchedulePrinter.One(
            await target.AdminClient.Schedules.GetAsync(target.Tenant, target.Name, withPlan: true, target.Token),
            target.Output
        );

    private static async Task SetPausedAsync(Target target, bool paused)
    {
        await target.AdminClient.Schedules.SetPausedAsync(Operator, target.Tenant, target.Name, paused, target.Note, target.Token);
        await ShowAsync(target);
    }

    private static async Task RunAsync(Target target)
    {
        var runId = await target.AdminClient.Schedules.RunNowAsync(Operator, target.Tenant, target.Name, target.Note, target.Token);
        target.Output.Show(new { runId }, _ => target.Output.Line($"{runId}"));
    }

    private static async Task DeleteAsync(Target target)
    {
        await target.AdminClient.Schedules.DeleteAsync(Operator, target.Tenant, target.Name, target.Note, target.Token);
        target.Output.Show(new { target.Tenant, target.Name }, _ => target.Output.Line($"Schedule '{target.Name}' was deleted."));
    }

    private static NameOptions Names()
    {
        var names = new NameOptions("schedule");
        names.Name.Description = "The schedule's name, for example nightly.";
        return names;
    }

    private static (string Tenant, string Name) Key(NameOptions names, Invocation invocation)
    {
        Valid(() => Schedule.CheckName(invocation.Arguments.GetValue(names.Name)!));
        return names.Key(invocation);
    }

    private static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };

    private static T Valid<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (ArgumentException invalid)
        {
            throw CommandFailure.Of(ExitCode.Usage, invalid);
        }
    }

    private sealed record Target(AdminClient AdminClient, Output Output, string Tenant, string Name, string? Note, CancellationToken Token);
}
