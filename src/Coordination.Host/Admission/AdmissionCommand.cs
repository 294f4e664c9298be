using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Workers;

namespace Coordination.Host.Admission;

/// <summary><c>admission</c>: limits on unfinished runs, on runs at once, and on a caller's daily spending.</summary>
internal static class AdmissionCommand
{
    public static Command Build(Terminal terminal) =>
        new("admission", "Set, list and remove the limits that refuse or queue runs.") { Set(terminal), List(terminal), Remove(terminal) };

    private static Command Set(Terminal terminal)
    {
        var (scope, name, note) = (Scope(), Name(), Note());
        var runs = new Option<int?>("--runs") { Description = "The most unfinished runs, 0 to 100000.", HelpName = "N" };
        var atOnce = new Option<int?>("--at-once")
        {
            Description = "For a key, a tenant or a workflow: the most runs at once. Further runs wait in order.",
            HelpName = "N",
        };
        var usd = new Option<string?>("--usd-per-day") { Description = "For a caller: the US dollars for one UTC day.", HelpName = "N" };
        var command = new Command("set", "Create or replace a limit.") { scope, name, runs, atOnce, usd, note }
            .WithNotes("A limit that you omit is removed. Runs from before a new limit do not count.")
            .WithExamples(
                "coordination admission set agent triage --runs 1000",
                "coordination admission set caller \"*\" --runs 20 --usd-per-day 5",
                "coordination admission set key \"import/*\" --at-once 5 --runs 2000"
            );
        return Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (arguments, output) = (invocation.Arguments, invocation.Output);
                var (covered, named) = (AdmissionService.ScopeOf(arguments.GetValue(scope)!), arguments.GetValue(name)!);
                var values = new AdmissionLimits
                {
                    Runs = arguments.GetValue(runs),
                    AtOnce = arguments.GetValue(atOnce),
                    UsdPerDay = Amounts.Usd(usd.Name, arguments.GetValue(usd)),
                };
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var limit = await admin.Admission.SetAsync(
                    AdminClient.User,
                    covered,
                    named,
                    values,
                    arguments.GetValue(note),
                    cancellationToken
                );
                output.Show(limit, _ => output.Line($"The limit {limit.Id} is {limit.Describe()}."));
                if (await admin.Admission.WarningAsync(covered, named, cancellationToken) is { } warning)
                    output.Note(warning);
            }
        );
    }

    private static Command List(Terminal terminal)
    {
        var command = new Command(
            "list",
            "List the limits and the HTTP API's defaults, with their refusals of the last ten minutes, their heaviest callers and their longest queues."
        ).WithExamples("coordination admission list");
        return Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var list = await admin.Admission.ListAsync(cancellationToken);
                var table = Output.Table("limit", "unfinished runs", "per day", "refusals", "at once");
                foreach (var limit in list.Limits)
                    table.AddTextRow(
                        limit.Id,
                        $"{limit.Runs}",
                        limit.UsdPerDay is { } usd ? Money.Format(usd) : "",
                        $"{limit.Refusals}",
                        $"{limit.AtOnce}"
                    );
                invocation.Output.Show(
                    list,
                    _ =>
                    {
                        invocation.Output.Write(table);
                        PrintCallers(invocation.Output, list.Callers);
                        PrintQueues(invocation.Output, list.Queues);
                    }
                );
            }
        );
    }

    private static void PrintCallers(Output output, IReadOnlyList<AdmissionCaller> callers)
    {
        if (callers.Count == 0)
            return;
        var table = Output.Table("limit", "counted for", "tenant", "caller", "unfinished runs", "spent today", "full");
        foreach (var caller in callers)
        {
            var spent = caller.UsdToday is { } usd ? Money.Format(usd) : "";
            table.AddTextRow(
                caller.Limit,
                caller.Covered,
                caller.Tenant,
                caller.Requester,
                $"{caller.Runs}",
                spent,
                caller.IsFull ? "yes" : "no"
            );
        }
        output.Line("The heaviest callers of each limit:");
        output.Write(table);
    }

    private static void PrintQueues(Output output, IReadOnlyList<QueueView> queues)
    {
        if (queues.Count == 0)
            return;
        var table = Output.Table("limit", "counted for", "running", "waiting", "oldest running run");
        foreach (var queue in queues)
            table.AddTextRow(
                queue.Limit ?? "removed",
                queue.Name,
                $"{queue.Running}",
                $"{queue.Waiting}",
                queue.Holders is [var oldest, ..] ? $"{oldest}" : ""
            );
        output.Line("The longest queues:");
        output.Write(table);
    }

    private static Command Remove(Terminal terminal)
    {
        var (scope, name, note) = (Scope(), Name(), Note());
        var command = new Command("remove", "Remove a limit.") { scope, name, note }.WithExamples(
            "coordination admission remove agent triage"
        );
        return Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (arguments, output) = (invocation.Arguments, invocation.Output);
                var (covered, named) = (AdmissionService.ScopeOf(arguments.GetValue(scope)!), arguments.GetValue(name)!);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var limit = await admin.Admission.RemoveAsync(
                    AdminClient.User,
                    covered,
                    named,
                    arguments.GetValue(note),
                    cancellationToken
                );
                output.Show(new { limit.Id, removed = true }, _ => output.Line($"Removed the limit {limit.Id}."));
            }
        );
    }

    private static Argument<string> Scope() => new("SCOPE") { Description = "agent, caller, team, key, tenant or workflow." };

    private static Argument<string> Name() =>
        new("NAME")
        {
            Description = "The name in that scope, for a key WORKFLOW/TENANT/KEY. A final * covers each name with that prefix separately.",
        };

    private static Option<string?> Note() => new("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
}
