using System.CommandLine;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Host.Budgets;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary><c>submit</c>: hands a plan over and says what became of it.</summary>
internal static class SubmitCommand
{
    // Without --wait the command still stays for the host's verdict on the plan, which is a matter of a second.
    private static readonly TimeSpan VerdictTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    public static Command Build(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "The plan as JSON; - reads standard input." };
        var requester = new Option<string>("--requester")
        {
            Description = "The name of the requester, 1 to 200 characters.",
            HelpName = "NAME",
            DefaultValueFactory = _ => LocalUser.Name,
        };
        var scope = new Option<string?>("--scope")
        {
            Description = "The business key, for example ticket/4711. A requester can have one unfinished run per scope.",
            HelpName = "TEXT",
        };
        var runId = new Option<Guid?>("--run-id")
        {
            Description = "The run's id, for idempotency: submitting the same id again joins the existing run. Default: a new id.",
            HelpName = "UUID",
            CustomParser = CommonOptions.Id,
        };
        var tenant = new Option<string?>("--tenant") { Description = "The run's tenant. Default: default.", HelpName = "TENANT" };
        var labels = new Option<string[]>("--label")
        {
            Description = "A label by which the run can be found and erased, for example customer=17. Can be repeated.",
            HelpName = "KEY=VALUE",
        };
        var budget = new Option<string?>("--budget")
        {
            Description = "The most that the run and all runs that it causes may spend, in US dollars. Overrides the plan's budget.usd.",
            HelpName = "USD",
        };
        var priority = new Option<string?>("--priority")
        {
            Description = "The priority of the run's steps when they wait for a slot: low, normal or high. Default: normal.",
            HelpName = "PRIORITY",
        };
        priority.AcceptOnlyFromAmong("low", "normal", "high");
        var fairnessKey = new Option<string?>("--fairness-key")
        {
            Description = "Whom the run serves, for example a customer. Within a tenant, the keys take turns for slots.",
            HelpName = "KEY",
        };
        var startAt = new Option<string?>("--start-at")
        {
            Description =
                "When the run starts, at most 365 days ahead: a time such as 2027-03-01T09:00+01:00, or a delay such as 30m. Default: now.",
            HelpName = "TIME",
        };
        var wait = new Option<bool>("--wait") { Description = "Wait until the run ends. Exits with code 0 only if it completed." };
        var timeout = new Option<double>("--timeout")
        {
            Description = "With --wait: how long to wait after the start time, such as 90 or 10m.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => 3_600,
        }.Within(0.001, 2_592_000, "--timeout must be more than 0 and at most 2592000 seconds (30 days).", Times.Second);
        var command = new Command("submit", "Validate a plan, submit it as a run, and print the run's id.")
        {
            file,
            requester,
            scope,
            runId,
            tenant,
            labels,
            budget,
            priority,
            fairnessKey,
            startAt,
            wait,
            timeout,
        }
            .WithNotes(
                "The command prints each problem of the plan with its path. The host validates the plan again, because it knows the agent types.",
                "Without --wait, the command waits up to ten seconds for the host to accept or reject the run.",
                "A step's decision needs policy, question, allow and others (1 to 20 options). It may have safeOption, tier, flags and evidence."
            )
            .WithExamples(
                "coordination submit plan.json",
                "coordination submit plan.json --wait --timeout 120 --json",
                "coordination submit plan.json --budget 5",
                "coordination submit plan.json --start-at 2h",
                "generate-plan | coordination submit - --scope ticket/4711"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var arguments = invocation.Arguments;
                var who = arguments.GetValue(requester)!;
                if (who.Length is < 1 or > 200)
                    throw new CommandFailure(ExitCode.Usage, "--requester must have 1 to 200 characters.");
                if (arguments.GetValue(scope) is { } about && (about.Length > 200 || string.IsNullOrWhiteSpace(about)))
                    throw new CommandFailure(ExitCode.Usage, "--scope must have 1 to 200 characters and not be blank.");
                if (arguments.GetValue(fairnessKey) is { } key && (key.Length > 100 || string.IsNullOrWhiteSpace(key)))
                    throw new CommandFailure(ExitCode.Usage, "--fairness-key must have 1 to 100 characters and not be blank.");
                var whose = arguments.GetValue(tenant);
                if (
                    whose is not null
                    && (whose.Length is < 1 or > 64 || whose.Any(c => !(char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')))
                )
                    throw new CommandFailure(ExitCode.Usage, "--tenant must have 1 to 64 characters from a-z, 0-9 and -.");
                var usd = Amounts.Usd(budget.Name, arguments.GetValue(budget));
                var now = TimeProvider.System.GetUtcNow();
                var start = Times.Moment(startAt.Name, arguments.GetValue(startAt), now);
                var untilStart = start > now ? start.Value - now : TimeSpan.Zero;
                var plan = await PlanFile.ReadAsync(arguments.GetValue(file)!, terminal, who, cancellationToken);
                if (usd is not null)
                    plan = plan with { Budget = (plan.Budget ?? new RunBudget()) with { Usd = usd } };
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var options = new SubmitOptions
                {
                    RunId = arguments.GetValue(runId),
                    Requester = who,
                    BusinessScope = arguments.GetValue(scope),
                    Tenant = whose,
                    Priority = arguments.GetValue(priority) is { } level ? Enum.Parse<RunPriority>(level, ignoreCase: true) : null,
                    FairnessKey = arguments.GetValue(fairnessKey),
                    StartAt = start,
                    Labels = [.. (arguments.GetValue(labels) ?? []).Select(LabelOf)],
                };
                var id = await SubmitAsync(admin, plan, options, invocation.Output, cancellationToken);
                if (start is not null)
                    invocation.Output.Note(
                        $"The start time is {Output.When(start)}{(start > now ? "" : ", which has passed, so the run starts now")}."
                    );
                return arguments.GetValue(wait)
                    ? await ToTheEndAsync(
                        invocation,
                        admin,
                        id,
                        untilStart + TimeSpan.FromSeconds(arguments.GetValue(timeout)),
                        cancellationToken
                    )
                    : await ToTheVerdictAsync(invocation, admin, id, cancellationToken);
            }
        );
        return command;
    }

    private static KeyValuePair<string, string> LabelOf(string text) =>
        text.Split('=', 2) is [var key, var value]
            ? new(key, value)
            : throw new CommandFailure(ExitCode.Usage, "--label must be KEY=VALUE, for example customer=17.");

    private static async Task<Guid> SubmitAsync(
        AdminClient admin,
        RunPlan plan,
        SubmitOptions options,
        Output output,
        CancellationToken cancellationToken
    )
    {
        var runId = options.RunId ?? Guid.CreateVersion7();
        var entry = new AuditEntry(AdminClient.User, AuditKind.RunSubmit, $"run {runId}", runId, "done", Detail: "sent to the host");
        try
        {
            return await admin.ChangeAsAnyLoginAsync(
                entry,
                line => admin.Runs.SubmitWithAsync(plan, line is null ? options : options with { RunId = runId }, line, cancellationToken),
                output,
                cancellationToken
            );
        }
        catch (ArgumentException refused) when (refused.ParamName == nameof(options))
        {
            throw CommandFailure.Of(ExitCode.Usage, refused);
        }
        catch (Exception refused) when (refused is AdmissionException or InvalidOperationException { InnerException: null })
        {
            throw new CommandFailure(ExitCode.Failed, refused.Message);
        }
    }

    private static async Task<int> ToTheVerdictAsync(Invocation invocation, AdminClient admin, Guid id, CancellationToken cancellationToken)
    {
        invocation.Output.Line($"{id}");
        var run = await UntilAsync(invocation, admin, id, _ => true, VerdictTime, cancellationToken);
        Refuse(run, id);
        var joined = run?.JoinedRunId;
        if (joined is not null)
            invocation.Output.Note($"The submission joined run {joined}, which has the same scope and is unfinished.");
        if (run?.DeadlineAt is { } deadline)
            invocation.Output.Note($"The run's deadline is {Output.When(deadline)}.");
        invocation.Output.Show(
            new
            {
                runId = id,
                status = run?.Status ?? "pending",
                deadlineAt = run?.DeadlineAt,
                joinedRunId = joined,
            },
            _ => { }
        );
        return ExitCode.Ok;
    }

    private static async Task<int> ToTheEndAsync(
        Invocation invocation,
        AdminClient admin,
        Guid id,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        invocation.Output.Line($"{id}");
        var run = await UntilAsync(invocation, admin, id, run => run.IsTerminal, timeout, cancellationToken);
        if (run is not { IsTerminal: true })
        {
            var waits = run is null ? null : (await RowAsync(admin, id, cancellationToken))?.WaitsFor;
            throw new CommandFailure(
                ExitCode.Failed,
                $"Run {id} has not ended after {timeout.TotalSeconds:0.#} s: it is {run?.Status ?? "not accepted yet (is a host running?)"}"
                    + $"{(waits is null ? "" : $" and waits for {Harmless.OneLine(waits)}")}. The run continues."
            );
        }
        Refuse(run, id);
        invocation.Output.Show(run, _ => RunPrinter.Outcome(run, invocation.Output));
        return RunStatus.ExitCodeOf(run.Status);
    }

    /// <summary>Returns null under a team's login, which may submit a run but may not read the operators' view of it.</summary>
    private static async Task<RunRow?> RowAsync(AdminClient admin, Guid id, CancellationToken cancellationToken)
    {
        try
        {
            return await new RunViews(admin.Views).FindAsync(id, cancellationToken);
        }
        catch (Npgsql.PostgresException refused) when (refused.SqlState == Npgsql.PostgresErrorCodes.InsufficientPrivilege)
        {
            return null;
        }
    }

    /// <exception cref="CommandFailure">The run was rejected; the message has every problem.</exception>
    public static void Refuse(RunInfo? run, Guid id)
    {
        if (run is not { Status: "rejected" })
            return;
        var problems = run.Problems is { ValueKind: JsonValueKind.Array } list
            ? list.Deserialize<List<Problem>>(JsonSerializerOptions.Web)!
            : [];
        throw problems.Count > 0
            ? PlanFile.Rejected($"Run {id} was rejected", problems, ExitCode.Failed)
            : new CommandFailure(ExitCode.Failed, $"Run {id} was rejected: {run.Reason}.");
    }

    /// <summary>The run once the condition holds; else as it stands when the time is over, null when nothing is known of it.</summary>
    private static async Task<RunInfo?> UntilAsync(
        Invocation invocation,
        AdminClient admin,
        Guid runId,
        Func<RunInfo, bool> condition,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        var time = TimeProvider.System;
        var begin = time.GetTimestamp();
        var wondered = false;
        var holds = new HoldReporter(admin.Views, runId, invocation.Output.Notes);
        while (true)
        {
            var run = await admin.Runs.GetAsync(runId, cancellationToken);
            var waited = time.GetElapsedTime(begin);
            if (run is not null && condition(run))
                return run;
            if (run is null)
                await ThrowIfParkedAsync(admin, runId, cancellationToken);
            else
                await holds.CheckAsync(cancellationToken);
            if (run is null && waited >= VerdictTime && !wondered)
            {
                wondered = true;
                invocation.Output.Note("Submission saved, but no host has accepted it yet. Check host and broker: `coordination health`.");
            }
            if (waited >= limit)
                return run;
            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    // A submission the host could not handle never becomes a run: waiting for it would be in vain.
    public static async Task ThrowIfParkedAsync(AdminClient admin, Guid runId, CancellationToken cancellationToken)
    {
        if (await admin.Runs.ParkedAsync(runId, cancellationToken) is { } letter)
        {
            throw new CommandFailure(
                ExitCode.Failed,
                $"The submission of run {runId} became dead letter {letter.Id}, {letter.Reason}: {Harmless.OneLine(letter.Detail ?? "")} "
                    + $"Fix the cause, then run `{PrintedCommand.Of("dead-letters retry", letter.Id)}`."
            );
        }
    }
}
