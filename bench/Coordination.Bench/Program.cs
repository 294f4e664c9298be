using Coordination.Bench.Ballots;
using Coordination.Bench.Day;
using Coordination.Bench.Growth;
using Coordination.Bench.Journal;
using Coordination.Bench.Messages;
using Coordination.Bench.Monitor;
using Coordination.Bench.Peers;
using Coordination.Bench.Size;
using Coordination.Bench.Workloads;

const string Usage = """
    usage: bench/run.sh SUBCOMMAND [options]

      peers       throughput of runs, compared with Restate and DBOS
      workloads   CPU time and bytes of a coding agent and a long chat, compared with the plain program and DBOS
      first-part  what the gateway adds to the first part of a streamed answer; no options
      teams       what a team's own logins cost
      models      the time added to steps that wait for a model
      waiting     how late a client hears that its run has ended
      memory      the memory of host and worker over time
      growth      how log, statements and allocations grow with the size of a run
      chat        what a conversation of 100 and 1,000 turns stores and takes; no options
      erasure     how the time of an erasure grows with the number of runs; no options
      messages    messages and sagas, compared with hand-written code
      effects     what the journal adds to an effect
      budgets     what a budget adds to a model call; no options
      turns       a quiet customer's latency beside another's backlog; no options
      streams     how long streamed text takes from the provider to a reader; no options
      telemetry   what telemetry costs; --libraries adds that of MassTransit and Npgsql
      ballots     ballots of five voters, compared with one durable hop
      day         backlogs and overload
      size        what millions of rows cost
      monitor     the monitor's performance budgets
      embedded    the sample on SQLite, from start to exit

    bench/run.sh SUBCOMMAND --help lists the options. bench/README.md says what each needs and how long it takes.
    """;

return await (
    args switch
    {
        ["peers", .. var rest] => PeersCommand.RunAsync(Subject.Peers, rest),
        ["workloads", .. var rest] => WorkloadsCommand.RunAsync(rest),
        ["first-part", .. var rest] => PeersCommand.RunAsync(Subject.FirstPart, rest),
        ["teams", .. var rest] => PeersCommand.RunAsync(Subject.Teams, rest),
        ["models", .. var rest] => PeersCommand.RunAsync(Subject.Models, rest),
        ["waiting", .. var rest] => PeersCommand.RunAsync(Subject.Waiting, rest),
        ["memory", .. var rest] => PeersCommand.RunAsync(Subject.Memory, rest),
        ["growth", .. var rest] => GrowthCommand.RunAsync(rest),
        ["chat"] => SucceedAsync(ConversationGrowth.RunAsync()),
        ["erasure"] => SucceedAsync(ErasureGrowth.RunAsync()),
        ["messages", .. var rest] => MessagesCommand.RunAsync(rest),
        ["effects", .. var rest] => EffectsCommand.RunAsync(rest),
        ["budgets"] => SucceedAsync(BudgetLatency.RunAsync()),
        ["turns"] => SucceedAsync(TenantFairness.RunAsync()),
        ["streams"] => StreamLatency.RunAsync(),
        ["telemetry"] => SucceedAsync(TelemetryCost.RunAsync(withLibraries: false)),
        ["telemetry", "--libraries"] => SucceedAsync(TelemetryCost.RunAsync(withLibraries: true)),
        ["ballots", .. var rest] => BallotsCommand.RunAsync(rest),
        ["day", .. var rest] => DayCommand.RunAsync(rest),
        ["size", .. var rest] => SizeCommand.RunAsync(rest),
        ["monitor", .. var rest] => MonitorCommand.RunAsync(rest),

        // The processes that the subcommands start.
        [OurProgram.Argument] => PeersCommand.RunAsync(Subject.Peers, args),
        [CSharpProgram.Argument, var name] => SucceedAsync(CSharpProgram.RunAsync(name)),
        [WorkerProcess.Argument] => WorkerProcess.WorkAsync(),
        [StreamProcess.Switch, var role] => SucceedAsync(StreamProcess.ServeAsync(role)),
        [Member.Argument, var role] => Member.RunAsync(role),
        _ => Task.FromResult(PrintUsage(args.Contains("--help"))),
    }
);

static async Task<int> SucceedAsync(Task work)
{
    await work;
    return 0;
}

static int PrintUsage(bool isRequested)
{
    (isRequested ? Console.Out : Console.Error).WriteLine(Usage);
    return isRequested ? 0 : 2;
}
