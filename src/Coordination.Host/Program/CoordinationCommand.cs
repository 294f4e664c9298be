using System.CommandLine;
using System.CommandLine.Invocation;
using System.Globalization;
using System.Runtime.InteropServices;
using Coordination.Host.Agents;
using Coordination.Host.Backends;
using Coordination.Host.Ballots;
using Coordination.Host.Budgets;
using Coordination.Host.DeadLetters;
using Coordination.Host.Effects;
using Coordination.Host.Locks;
using Coordination.Host.Migrations;
using Coordination.Host.Runs;
using Coordination.Host.Serving;
using Coordination.Host.Stops;
using Coordination.Host.Teams;
using Coordination.Host.Timers;

namespace Coordination.Host.CommandLine;

/// <summary>The program <c>coordination</c>: all its commands, in the order the help shows them.</summary>
internal static class CoordinationCommand
{
    // A host lets running messages end; whoever stops it (systemd, Docker) has a longer timeout of its own.
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(60);

    // Longer than the longest ShutdownGrace and CancelGrace, which limit a worker's stop.
    private static readonly TimeSpan WorkerStopTime = TimeSpan.FromMinutes(15);

    public static RootCommand Build(Terminal terminal)
    {
        var root = new RootCommand("Durable orchestration for LLM agents: host, inspect and control runs.") { HelpName = "coordination" };
        foreach (var option in GlobalOptions.All)
            root.Add(option);
        root.Add(HostCommand.Build(terminal));
        root.Add(Projects.InitCommand.Build(terminal));
        root.Add(DevCommand.Build(terminal));
        root.Add(ServeCommand.Build(terminal));
        root.Add(MonitorCommand.Build(terminal));
        root.Add(GatewayCommand.Build(terminal));
        root.Add(Replays.DeploymentCommand.Build(terminal));
        root.Add(MigrateCommand.Build(terminal));
        root.Add(SubmitCommand.Build(terminal));
        root.Add(RunsCommand.Build(terminal));
        foreach (var command in StopCommands.Build(terminal))
            root.Add(command);
        root.Add(Schedules.SchedulesCommand.Build(terminal));
        root.Add(Admission.AdmissionCommand.Build(terminal));
        root.Add(BudgetsCommand.Build(terminal));
        root.Add(PricesCommand.Build(terminal));
        root.Add(SpendCommand.Build(terminal));
        root.Add(BackendsCommand.Build(terminal));
        root.Add(Models.ModelsCommand.Build(terminal));
        root.Add(LocksCommand.Build(terminal));
        root.Add(RecordsCommand.Build(terminal));
        root.Add(ErasuresCommand.Build(terminal));
        root.Add(RestoreCommand.Build(terminal));
        root.Add(EffectsCommand.Build(terminal));
        root.Add(JournalCommand.Build(terminal));
        root.Add(BallotsCommand.Build(terminal));
        root.Add(TimersCommand.Build(terminal));
        root.Add(DeadLettersCommand.Build(terminal));
        root.Add(AgentsCommand.Build(terminal));
        root.Add(RegistryCommand.Build(terminal));
        root.Add(ContractsCommand.Build(terminal));
        root.Add(TeamsCommand.Build(terminal));
        root.Add(Setup.SetupCommand.Build(terminal, MigrateCommand.RunAsync));
        root.Add(Tokens.TokensCommand.Build(terminal));
        root.Add(McpCommand.Build(terminal));
        root.Add(OperationsCommand.Build(terminal));
        root.Add(AuditCommand.Build(terminal));
        root.Add(PipelineCommand.Build(terminal));
        root.Add(HealthCommand.Build(terminal));
        root.WithExamples(
            "coordination migrate --database \"Host=localhost;Database=coordination;Username=owner\"",
            "coordination host --broker amqp://app@localhost/ --database \"Host=localhost;Database=coordination;Username=app\"",
            "coordination submit plan.json --wait",
            "coordination runs list --status running --json",
            "",
            "Exit codes: 0 done, 1 failed, 2 wrong usage or setting, 3 migrations missing, 4 not found,",
            "5 broker or database not reachable, 6 credentials refused, 130 interrupted."
        );
        Examples.ShowInHelp(root, terminal);
        return root;
    }

    public static async Task<int> RunAsync(string[] args, Terminal terminal, CancellationToken cancellationToken)
    {
        // The parser translates its messages and reads numbers by culture. The caller keeps its own culture, because this method is async.
        CultureInfo.CurrentCulture = CultureInfo.CurrentUICulture = CultureInfo.InvariantCulture;
        if (OperatingSystem.IsWindows())
            ZoneRules.Find = Schedules.BundledZones.Find;
        var parser = new ParserConfiguration { ResponseFileTokenReplacer = new ResponseFiles().TryRead };
        var arguments = Build(terminal).Parse(Schedules.SchedulesCommand.JoinMacros(args), parser);
        // What is wrong fits in a line; the whole help would hide it. Only who names no command needs the list of them.
        if (arguments.Action is ParseErrorAction errors)
            errors.ShowHelp = arguments.CommandResult.Command.Subcommands.Count > 0 && arguments.UnmatchedTokens.Count == 0;
        var name = arguments.CommandResult.Command.Name;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // The parser's own handler blocks until the command has ended. Meanwhile, Windows would not deliver the second Ctrl+C that `dev` offers.
        using var interrupt = OperatingSystem.IsWindows() && name is "dev" ? CancelAtInterrupt(stop) : null;
        var configuration = new InvocationConfiguration
        {
            Output = terminal.Out,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout =
                interrupt is not null ? null
                : name is "gateway" or "serve" or "dev" ? WorkerStopTime
                : StopTime,
        };
        var exitCode = await arguments.InvokeAsync(configuration, stop.Token);
        return arguments.Errors.Count > 0 && exitCode == ExitCode.Failed ? ExitCode.Usage : exitCode;
    }

    private static PosixSignalRegistration CancelAtInterrupt(CancellationTokenSource stop) =>
        PosixSignalRegistration.Create(
            PosixSignal.SIGINT,
            signal =>
            {
                signal.Cancel = true;
                _ = stop.CancelAsync();
            }
        );
}
