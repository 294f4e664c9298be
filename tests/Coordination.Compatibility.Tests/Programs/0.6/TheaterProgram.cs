using Coordination.Sagas.Consensus;
using Coordination.TestHost;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Theater;

/// <summary>A user's program, written against what release 0.6 added. It returns its results as lines of text.</summary>
public static class TheaterProgram
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly string[] Clerks = ["north", "south", "west"];

    public static async Task<IReadOnlyList<string>> RunAsync(string folder) =>
        [await TestAgentAsync(), .. await TestSagasAsync(), .. await RefundAsync(Path.Combine(folder, "theater.db"))];

    private static async Task<string> TestAgentAsync()
    {
        var office = new BoxOffice();
        var (seats, context) = (new Seats(office), new TestAgentContext { Defaults = "0.6" });
        await seats.ExecuteAsync(new Order("Hamlet", 900), context, CancellationToken.None);
        await context.UndoAsync(seats);
        return $"test: {context.Shown<string>("seat")}, {office.TakeCalls()}";
    }

    /// <summary>The voters allow the first payment and deny the others. A person makes the reversal that the box office refuses.</summary>
    private static async Task<IReadOnlyList<string>> TestSagasAsync()
    {
        var office = new BoxOffice();
        await using var test = await CoordinationTestHost.StartAsync(
            coordination =>
            {
                coordination
                    .Services.AddSingleton(office)
                    .AddAgent<Outing>(Agents.Outing)
                    .AddAgent<Seats>(Agents.Seats)
                    .AddAgent<Cashier>(Agents.Cashier);
                foreach (var clerk in Clerks)
                    coordination.Services.AddVoter<Clerk>(clerk);
                coordination.AddConsensus(AddPolicy);
            },
            new TestHostOptions { Defaults = "0.6", Timeout = Timeout }
        );
        List<string> results = [];
        foreach (var order in (Order[])[new("Hamlet", 900), new("Faust", 5_000), new("Sealed", 5_000)])
        {
            var run = await test.Runs.SubmitAsync(Agents.Outing, order);
            var ended = await test.RunToEndAsync(run.RunId);
            var stage = await test.Runs.GetStateAsync<string>(run.RunId, "stage");
            results.Add($"saga: {ended.Status} while {stage}, {office.TakeCalls()}, {ended.NotCompensated.Count} owed");
            foreach (var step in ended.NotCompensated)
                await test.Runs.RecordReversalAsync(run.RunId, step, requestedBy: "ada", note: "Released by telephone.");
        }
        return results;
    }

    private static void AddPolicy(ConsensusOptions consensus)
    {
        foreach (var clerk in Clerks)
            consensus.Voters.Add(new VoterProfile { Name = clerk, Family = clerk });
        consensus.Policies.Add(new BallotPolicy { Name = "tickets", Voters = [.. Clerks] });
    }

    /// <summary>A person agrees to both refunds, but the second exceeds the trusted ticket.</summary>
    private static async Task<IReadOnlyList<string>> RefundAsync(string database)
    {
        var office = new BoxOffice();
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder
            .AddCoordination(defaults: "0.6", options => options.File = database)
            .AddSingleton(office)
            .AddAgent<Refunds>(Agents.Refunds, agent => agent.Contained = true);
        using var host = builder.Build();
        await host.StartAsync();
        var (runs, inbox) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<PeopleInbox>());
        List<string> results = [];
        foreach (var cents in (int[])[900, 901])
        {
            var run = await runs.SubmitAsync(Agents.Refunds, new Order("Hamlet", cents));
            var item = (await inbox.WaitAsync(run, Timeout, person: "ada"))!;
            await inbox.AnswerAsync(item, true, answeredBy: "ada");
            results.Add($"inbox: {item.Text} {(await runs.WaitAsync(run, Timeout)).Value}");
        }
        await host.StopAsync();
        return [.. results, $"guard: {office.TakeCalls()}"];
    }
}
