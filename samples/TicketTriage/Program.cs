using System.CommandLine;
using Coordination.Persistence;
using Spectre.Console;
using TicketTriage;
using TicketTriage.Ballots;
using TicketTriage.Crash;
using TicketTriage.Dining;
using TicketTriage.Models;
using TicketTriage.People;
using TicketTriage.Runaway;
using TicketTriage.Running;
using TicketTriage.Tickets;

// Reading order: TicketPlan.cs (what is done), Agents/ (who does it), Outside/ (what they act on), Running/Composition.cs (how it is put together).
Coordination.StandardStreams.UseUnicode();
var maxWait = new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromSeconds(30) };
var parsing = new ParserConfiguration { ResponseFileTokenReplacer = ResponseFile.TryRead };
return await CommandLine.Create(RunAsync).Parse(args, parsing).InvokeAsync(maxWait);

static async Task<int> RunAsync(SampleOptions options, CancellationToken stop)
{
    try
    {
        if (options.Crash)
        {
            return await CrashDemo.RunAsync(options.Data, stop);
        }

        if (options.CrashWorker)
        {
            return await CrashWorker.RunAsync(options.Data, await ReadAsync(options, stop), stop);
        }

        var tickets = options is { Submits: true, Runaway: false, Dining: false } ? await ReadAsync(options, stop) : null;
        if (options is { AsksModel: true, Chat: { } chat } && await FindFaultAsync(chat, stop) is { } fault)
        {
            await Console.Error.WriteLineAsync(fault, CancellationToken.None);
            return 2;
        }

        await Servers.WaitAsync(options, stop);
        using var host = Composition.Build(options);
        await PrepareTablesAsync(host.Services.GetRequiredService<SchemaMigrator>(), options, stop);
        await StartAsync(host, options, stop);
        return options.Runaway ? await RunawayDemo.RunAsync(host, stop)
            : options.Dining ? await DiningDemo.RunAsync(host, options.Rounds, stop)
            : tickets is not null ? await SubmitAsync(host, options, tickets, stop)
            : await ServeAsync(host, options, stop);
    }
    catch (Exception refused) when (refused is ServerRefusedException or InvalidDataException)
    {
        await Console.Error.WriteLineAsync(refused.Message, CancellationToken.None);
        return 2;
    }
    catch (OperationCanceledException) when (stop.IsCancellationRequested)
    {
        return 1;
    }
}

// Without this check, the agents would fall back to their rules for every ticket, and pay refunds that no model has read.
static Task<string?> FindFaultAsync(ChatSettings chat, CancellationToken stop) =>
    new ModelCheck(chat.Endpoint, chat.ApiKey, ("--chat-endpoint", "--chat-model", $"${CommandLine.ChatKeyVariable}"))
    {
        Temperature = 0,
        Pauses = [.. Enumerable.Range(1, 15).Select(seconds => TimeSpan.FromSeconds(seconds))],
    }.FindFaultAsync(chat.Model, stop);

static async Task StartAsync(IHost host, SampleOptions options, CancellationToken stop)
{
    try
    {
        await host.StartAsync(stop);
    }
    catch (IOException taken) when (options.Monitor)
    {
        throw new ServerRefusedException(
            $"The monitor cannot listen on {options.MonitorUrl}: {taken.Message} Choose another --monitor-url.",
            taken
        );
    }

    if (options is { AsksModel: true, Chat: null })
    {
        Console.WriteLine(
            $"The agents ask {ScriptedModel.Name}: a built-in script, not an LLM, with illustrative prices."
                + (options.Runaway ? "" : " For a real model use --chat-endpoint.")
        );
    }

    if (MonitorPage.AddressOf(host) is { } address)
    {
        Console.WriteLine($"Monitor: {address}");
    }
}

static Task PrepareTablesAsync(SchemaMigrator tables, SampleOptions options, CancellationToken stop) =>
    options.HostsRuns && options.Migrate
        ? tables.MigrateAsync(cancellationToken: stop)
        : Servers.WaitAsync(
            "another process to create the tables",
            cancellationToken => tables.EnsureCurrentAsync(cancellationToken),
            stop
        );

static async Task<int> ServeAsync(IHost host, SampleOptions options, CancellationToken stop)
{
    Console.WriteLine($"{options.Role} is up{(options.HostsAgents ? $": {string.Join(", ", options.Agents)}" : "")}. Ctrl+C stops it.");
    await Task.Delay(Timeout.Infinite, stop).ContinueWith(_ => { }, TaskScheduler.Default);
    await host.StopAsync(CancellationToken.None);
    return 0;
}

static string FileOf(SampleOptions options) => Path.GetFullPath(options.Tickets ?? Path.Combine(AppContext.BaseDirectory, "tickets.jsonl"));

static async Task<IReadOnlyList<Ticket>> ReadAsync(SampleOptions options, CancellationToken stop)
{
    await using var file = File.OpenRead(FileOf(options));
    var (tickets, badLines) = await TicketFile.ReadAsync(file, options.DataSet, stop);
    foreach (var line in badLines)
    {
        Console.WriteLine($"{file.Name}, line {line.Number}: {line.Fault}; skipped");
    }

    return tickets;
}

static async Task<int> SubmitAsync(IHost host, SampleOptions options, IReadOnlyList<Ticket> tickets, CancellationToken stop)
{
    if (tickets.Count == 0)
    {
        await Console.Error.WriteLineAsync($"{FileOf(options)} has no ticket: nothing was submitted.", CancellationToken.None);
        await host.StopAsync(CancellationToken.None);
        return 2;
    }

    if (options.RefundBallot)
    {
        await Fleet.WaitAsync(host.Services.GetRequiredService<RunClient>(), RefundBallot.AgentTypes, stop);
        return await RefundBallotDemo.RunAsync(host, options, tickets, stop);
    }

    var client = host.Services.GetRequiredService<RunClient>();
    var watch = new RunWatch(client, tickets);
    var live = AnsiConsole.Profile.Capabilities.Interactive && !Console.IsOutputRedirected;
    var work = SubmitAndWaitAsync();
    try
    {
        await ProgressView.ShowAsync(watch, tickets.Count, work, live);
    }
    catch (OperationCanceledException) when (stop.IsCancellationRequested)
    {
        Console.WriteLine($"Stopped with {watch.Ended} of {tickets.Count} runs ended. Run the same command again to resume.");
    }

    var (usage, refusal) = await ModelUsage.DescribeAsync(
        host.Services.GetRequiredService<IUnitOfWorkFactory>(),
        [.. tickets.Select(ticket => RunIds.Of(ticket.Id))]
    );
    if (!options.Monitor)
    {
        await host.StopAsync(CancellationToken.None);
    }

    var runs = watch.Runs.Select(run => run.Run).ToList();
    var audit = Audit.Of(options.Data);
    var summary = Summary.Of(watch.Submitted, runs, audit);
    foreach (var reason in Report.Rejections(watch.Runs))
    {
        Console.WriteLine(reason);
    }

    AnsiConsole.Profile.Width = live ? AnsiConsole.Profile.Width : 120;
    AnsiConsole.Write(Report.Of(runs, audit));
    Console.WriteLine(string.Join(Environment.NewLine, usage));
    if (refusal is not null)
    {
        await Console.Error.WriteLineAsync(
            $"The provider refused the key, the account or the model, so the rules decided instead: {refusal} "
                + $"Check ${CommandLine.ChatKeyVariable} and --chat-model. Finished tickets are not read again.",
            CancellationToken.None
        );
    }

    if (options is { Tickets: null, Chat: null, Broker: null } && watch.Ended == tickets.Count)
    {
        Console.WriteLine("Next, kill a worker in the middle of a refund: dotnet run --project samples/TicketTriage -- --crash");
    }

    Console.WriteLine(summary.ToLine());
    if (options.Monitor)
    {
        await ShowAsync(host, stop);
    }

    return watch.Ended == tickets.Count && summary.DuplicateEffects == 0 && refusal is null ? 0 : 1;

    async Task SubmitAndWaitAsync()
    {
        // Without a broker the host is this process, which knows its own agents.
        await Fleet.WaitAsync(client, options.Broker is null ? Fleet.AgentTypes.Except(options.Agents) : Fleet.AgentTypes, stop);
        await watch.RunAsync(
            () => options is { Monitor: true, HostsAgents: true } ? PeopleCases.SubmitAsync(client, tickets, stop) : Task.CompletedTask,
            stop
        );
    }
}

static async Task ShowAsync(IHost host, CancellationToken stop)
{
    Console.WriteLine($"Some work waits for a person: {MonitorPage.AddressOf(host)}  Ctrl+C ends the program.");
    await Task.Delay(Timeout.Infinite, stop).ContinueWith(_ => { }, TaskScheduler.Default);
    await host.StopAsync(CancellationToken.None);
}
