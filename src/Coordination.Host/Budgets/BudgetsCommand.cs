using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;
using Coordination.Workers;

namespace Coordination.Host.Budgets;

/// <summary><c>budgets</c>: limits on money and tokens, and the work that they hold.</summary>
internal static class BudgetsCommand
{
    private const string OfRun = "run:0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55";

    private enum Scope
    {
        Agent,
        Team,
        Key,
        Tenant,
    }

    public static Command Build(Terminal terminal) =>
        new("budgets", "Set, list, show, raise and remove budgets, and cancel the runs that they hold.")
        {
            Set(terminal),
            List(terminal),
            Show(terminal),
            Raise(terminal),
            Cancel(terminal),
            Remove(terminal),
        };

    private static Command Set(Terminal terminal)
    {
        var scope = new Argument<string>("SCOPE") { Description = "agent, team, key or tenant." };
        var name = new Argument<string>("NAME")
        {
            Description = "The name of the agent type, team or tenant, or TENANT/KEY for a fairness key.",
        };
        var limits = new Limits("The limit in US dollars.", "The limit in input and output tokens.");
        var per = new Option<string>("--per")
        {
            Description = "The calendar period, in UTC, after which the budget starts again.",
            HelpName = "hour|day|month",
            Required = true,
        };
        var mode = new Option<string>("--mode")
        {
            Description = "At the limit: hold the work, fail the call, or only warn.",
            HelpName = "hold|fail|warn",
            DefaultValueFactory = _ => "hold",
        };
        var strict = new Option<bool>("--strict") { Description = "Charge the most that a call can cost instead of an estimate." };
        var note = Note();
        var command = new Command("set", "Create or replace the budget of an agent type, team, key or tenant for one kind of period.")
        {
            scope,
            name,
            limits.Usd,
            limits.Tokens,
            per,
            mode,
            strict,
            note,
        }
            .WithNotes(
                "Give --usd, --tokens or both. A limit that you omit is removed.",
                "Write decimals with a point, and no thousands separators.",
                @"For keys and tenants, a final * makes a rule: each name with that prefix gets a budget of its own. Write a key's final star as \*."
            )
            .WithExamples(
                "coordination budgets set agent triage --usd 20 --per hour",
                "coordination budgets set team payments --usd 200 --tokens 50000000 --per day --mode warn",
                "coordination budgets set key \"*\" --usd 50 --per month",
                "coordination budgets set key default/acme --usd 500 --per month"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (arguments, output) = (invocation.Arguments, invocation.Output);
                var kind = EnumNames.Of(Choice<Scope>("The scope", arguments.GetValue(scope)!));
                var covered = BudgetService.ScopeOf(kind, arguments.GetValue(name)!)!;
                var (usd, tokens) = limits.Read(arguments);
                var (period, policy) = (
                    Choice<BudgetPeriod>("--per", arguments.GetValue(per)!),
                    Choice<BudgetMode>("--mode", arguments.GetValue(mode)!)
                );
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var stored = await ChangeAsync(
                    admin.BudgetService.SetAsync(
                        AdminClient.User,
                        covered,
                        period,
                        usd,
                        tokens,
                        policy,
                        arguments.GetValue(strict),
                        arguments.GetValue(note),
                        cancellationToken
                    ),
                    covered.IsOfCustomers ? ExitCode.Usage : ExitCode.NotFound
                );
                var budget = BudgetSummary.Of(stored);
                output.Show(budget, _ => output.Line(Describe(budget)));
                if (covered.IsOfCustomers)
                    output.Note(
                        "For a customer that had no budget, it counts from zero, and covers only the runs that are accepted from now on."
                    );
                if (usd is not null && (await admin.Prices.ListAsync(cancellationToken)).Count == 0)
                    output.Note("The price list is empty. Unless agents set prices in code, run `coordination prices import FILE`.");
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command List(Terminal terminal)
    {
        var command = new Command("list", "List budgets with their use, and open alerts with the commands that resolve them.")
            .WithNotes(
                "It shows the rules and up to 1,000 budgets: those that hold steps, periodic ones, and those of runs used within a day."
            )
            .WithExamples("coordination budgets list", "coordination budgets list --json");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var views = new BudgetViews(admin.Views);
                var open = await views.OpenAlertsAsync(cancellationToken);
                var holds = await views.HoldsAsync(cancellationToken);
                var budgets = (await admin.Budgets.ListAsync(cancellationToken)).Select(BudgetSummary.Of).ToList();
                var alerts = open.Select(alert => alert with { Next = Next(alert, budgets, holds) }).ToList();
                invocation.Output.Show(new { budgets, alerts }, _ => Print(budgets, alerts, invocation.Output));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static string[] Next(SpendAlertRow alert, List<BudgetSummary> budgets, IReadOnlyList<HoldingBudget> holds) =>
        holds.FirstOrDefault(one => one.BudgetId == alert.BudgetId) is { } hold ? [hold.ToResume, hold.ToCancel]
        : budgets.Find(one => one.Id == alert.BudgetId) is { } budget
            ? [BudgetSummary.RaiseCommand(budget.Id, budget.LimitUsd is not null, budget.LimitTokens > 0)]
        : alert.RunId is { } run ? [PrintedCommand.Of("runs show", run).ToString(), "coordination runs list --status running"]
        : [];

    private static void Print(List<BudgetSummary> budgets, List<SpendAlertRow> alerts, Output output)
    {
        string[] columns = ["budget", "limit", "spent", "tokens", "mode", "held steps", "resets", "covers"];
        var shown = budgets.Exists(budget => budget.Covers is not null) ? columns.Length : columns.Length - 1;
        var table = Output.Table(columns[..shown]);
        foreach (var budget in budgets)
        {
            string?[] cells = budget.IsRule
                ? [budget.Id, budget.Limit(), "", "", budget.Policy(), "", "", $"each of {budget.Covers}"]
                :
                [
                    budget.Id,
                    budget.Limit(),
                    budget.Spent(),
                    $"{budget.SpentTokens}",
                    budget.Policy(),
                    $"{budget.HeldSteps}",
                    Output.When(budget.PeriodEndsAt),
                    budget.Covers,
                ];
            table.AddTextRow([.. cells[..shown].Select(cell => Harmless.OneLine(cell ?? ""))]);
        }
        output.Table(table, budgets.Count, int.MaxValue, "budget");
        foreach (var alert in alerts)
        {
            output.Line($"{Output.When(alert.RaisedAt)}  {alert.Kind}: {alert.Message}");
            foreach (var next in alert.Next.Select(PowerShellCommand.IfPreferred))
                output.Line($"  {next}");
        }
    }

    private static Command Show(Terminal terminal)
    {
        var id = Id();
        var command = new Command("show", "Show one budget with its use, or one rule.") { id }.WithExamples(
            "coordination budgets show key:default/acme/month"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var budget = await FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                var held = budget.HeldSteps == 0 ? "" : $" It holds {budget.HeldSteps} step(s).";
                invocation.Output.Show(budget, _ => invocation.Output.Line(Describe(budget) + held));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Raise(Terminal terminal)
    {
        var id = Id();
        var more = new Limits("US dollars to add.", "Tokens to add.");
        var note = Note();
        var command = new Command("raise", "Add to a budget's limit, so that its held steps resume. A periodic budget keeps the new limit.")
        {
            id,
            more.Usd,
            more.Tokens,
            note,
        }
            .WithNotes("If more than the limit was spent, the amount is added to what was spent.")
            .WithExamples($"coordination budgets raise {OfRun} --usd 5", "coordination budgets raise agent:triage/hour --tokens 1000000");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (usd, tokens) = more.Read(invocation.Arguments);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var before = await FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                var (raised, change) = await ChangeAsync(
                    admin.BudgetService.RaiseAsync(
                        AdminClient.User,
                        before.Id,
                        usd,
                        tokens,
                        invocation.Arguments.GetValue(note),
                        cancellationToken
                    ),
                    ExitCode.Usage
                );
                var budget = BudgetSummary.Of(raised);
                invocation.Output.Show(budget, _ => invocation.Output.Line($"Raised budget {budget.Id} {change}.{Resumed(before)}"));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Cancel(Terminal terminal)
    {
        var id = Id();
        var note = Note();
        var command = new Command("cancel", "Cancel the runs that a budget holds, and the roots of their trees. The budget stays.")
        {
            id,
            note,
        }.WithExamples($"coordination budgets cancel {OfRun} --note \"runaway loop\"");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var budget = await FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                var reason = invocation.Arguments.GetValue(note) ?? $"held by budget {budget.Id}";
                var held = await admin.Budgets.HeldRunsAsync(budget.Id, cancellationToken);
                var entry = new AuditEntry(AdminClient.User, AuditKind.BudgetCancel, budget.Id, null, "done", reason);
                var cancelling = held is []
                    ? []
                    : await admin.AuditTrail.ChangeInStepsAsync(
                        entry,
                        steps => CancelAsync(admin, held, reason, steps, invocation.Output, cancellationToken),
                        cancellationToken
                    );
                invocation.Output.Show(
                    new { budget.Id, cancelling },
                    _ =>
                        invocation.Output.Lines(
                            cancelling.Count == 0
                                ? $"Budget {budget.Id} holds no run to cancel."
                                : $"Cancellation of {cancelling.Count} run(s) was requested:\n{string.Join('\n', cancelling)}"
                        )
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    /// <summary>Cancels each run with an operation of its own, and returns those whose cancellation was requested.</summary>
    private static async Task<List<Guid>> CancelAsync(
        AdminClient admin,
        IReadOnlyList<Guid> runs,
        string reason,
        AuditedSteps steps,
        Output output,
        CancellationToken cancellationToken
    )
    {
        await steps.StartAsync();
        List<Guid> cancelling = [];
        foreach (var run in runs)
        {
            var request = new OperationRequest
            {
                Kind = AuditKind.RunCancel,
                Targets = [new OperationTarget { Run = run }],
                Reason = reason,
            };
            try
            {
                await admin.ActAsync(request, LocalUser.Name, cancellationToken);
                cancelling.Add(run);
            }
            catch (CommandFailure refused) when (refused.Code == ExitCode.Failed)
            {
                // The cancellation of its root may have ended it already.
                output.Note($"Skipped run {run}: {refused.Message}");
            }
        }
        steps.Detail = $"{cancelling.Count} run(s)";
        return cancelling;
    }

    private static Command Remove(Terminal terminal)
    {
        var id = Id();
        var note = Note();
        var command = new Command("remove", "Remove a budget or a rule. Its held steps resume without its limit.") { id, note }
            .WithNotes("A key or tenant that another rule covers gets that rule's limit, and keeps what it has spent.")
            .WithExamples("coordination budgets remove agent:triage/hour", "coordination budgets remove \"key:*/month\"");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var budget = await FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                await ChangeAsync(
                    admin.BudgetService.RemoveAsync(AdminClient.User, budget.Id, invocation.Arguments.GetValue(note), cancellationToken),
                    ExitCode.Usage
                );
                var outcome = await admin.Budgets.FindAsync(budget.Id, cancellationToken) is { Rule: { } rule }
                    ? $"Budget {budget.Id} now follows the rule {rule}."
                    : $"Removed {(budget.IsRule ? "rule" : "budget")} {budget.Id}.";
                invocation.Output.Show(new { budget.Id, removed = true }, _ => invocation.Output.Line(outcome + Resumed(budget)));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Argument<string> Id() =>
        new("ID") { Description = "The budget's id, from `budgets list`, or key:TENANT/KEY/PERIOD. The id after run: may be shortened." };

    private static Option<string?> Note() => new("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };

    private static string Describe(BudgetSummary budget) =>
        budget.IsRule
            ? $"Rule {budget.Id} gives each of {budget.Covers} a budget of {budget.Limit()} ({budget.Policy()})."
            : $"Budget {budget.Id}{(budget.Covers is null ? "" : $" of {budget.Covers}")} is {budget.Limit()} ({budget.Policy()})"
                + $"{(budget.Rule is null ? "" : $", by the rule {budget.Rule}")}. Spent so far: {budget.Spent()}, {budget.SpentTokens:N0} tokens."
                + (budget.PeriodEndsAt is null ? "" : $" It resets at {Output.When(budget.PeriodEndsAt)}.");

    private static string Resumed(BudgetSummary budget) => budget.HeldSteps == 0 ? "" : $" {budget.HeldSteps} held step(s) will try again.";

    private static T Choice<T>(string what, string text)
        where T : struct, Enum
    {
        var choices = Enum.GetValues<T>().ToDictionary(choice => EnumNames.Of(choice), StringComparer.OrdinalIgnoreCase);
        return choices.TryGetValue(text, out var chosen)
            ? chosen
            : throw new CommandFailure(
                ExitCode.Usage,
                $"{what} '{Text.Bounded(text, 64)}' is unknown{Nearest.Hint(text, choices.Keys)}. It must be one of {string.Join(", ", choices.Keys)}."
            );
    }

    private static async Task<BudgetSummary> FindAsync(AdminClient admin, string id, CancellationToken cancellationToken)
    {
        if (id.Split(':') is ["run", var run] && ShortId.IsValid(run))
            id = BudgetRules.OfRun(await IdKind.Run.FindAsync(admin, run, cancellationToken));
        if (await admin.Budgets.FindAsync(id, cancellationToken) is { } budget)
            return BudgetSummary.Of(budget);
        var hint = Nearest.Hint(id, (await admin.Budgets.ListAsync(cancellationToken)).Select(one => one.Id));
        throw new CommandFailure(
            ExitCode.NotFound,
            $"There is no budget '{Text.Bounded(id, 100)}'{hint}. `coordination budgets list` shows the ids."
        );
    }

    private static async Task<T> ChangeAsync<T>(Task<T> change, int ifRefused)
    {
        try
        {
            return await change;
        }
        catch (ArgumentException refused)
        {
            throw CommandFailure.Of(ifRefused, refused);
        }
    }

    /// <summary>The options <c>--usd</c> and <c>--tokens</c>, of which a command needs at least one.</summary>
    private sealed class Limits(string usd, string tokens)
    {
        public Option<string?> Usd { get; } = new("--usd") { Description = usd, HelpName = "N" };

        public Option<string?> Tokens { get; } = new("--tokens") { Description = tokens, HelpName = "N" };

        public (decimal? Usd, long? Tokens) Read(ParseResult arguments) =>
            (Amounts.Usd(Usd.Name, arguments.GetValue(Usd)), Amounts.Tokens(Tokens.Name, arguments.GetValue(Tokens)))
                is not
                    (null, null)
                    and var amounts
                ? amounts
                : throw new CommandFailure(ExitCode.Usage, "An amount is missing. Give --usd, --tokens or both.");
    }
}
