using System.Text.Json;
using Spectre.Console;

namespace TicketTriage.Dining;

/// <summary>Compares the recorded models as dining philosophers: simulated on their own, and as runs whose steps lock both forks.</summary>
public static class DiningDemo
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    public static void AddAgents(IServiceCollection services)
    {
        services.AddSingleton<IReadOnlyDictionary<string, DiningTable>>(
            RecordedModel.All.ToDictionary(model => model.Name, _ => new DiningTable(), StringComparer.Ordinal)
        );
        // Every diner has a slot, so only the locks keep neighbors apart.
        services.AddAgent<DinerAgent>(DinerAgent.Contract, agent => agent.Concurrency = RecordedModel.All.Count * DiningTable.Seats);
    }

    /// <summary>Returns 0 if every diner has eaten in every round, undisturbed.</summary>
    public static async Task<int> RunAsync(IHost host, int rounds, CancellationToken stop)
    {
        Console.WriteLine("Five agents share five forks, and each needs two. They choose their moves as these models did in DPBench");
        Console.WriteLine("(Najmul Hasan and Prashanth BusiReddyGari, arXiv:2602.13255, MIT licence). No model is called.");
        Outcome[] outcomes;
        try
        {
            var runs = host.Services.GetRequiredService<RunClient>();
            await Fleet.WaitAsync(runs, [DinerAgent.Contract.AgentType], stop);
            outcomes = await Task.WhenAll(RecordedModel.All.Select(model => DineAsync(runs, model, rounds, stop)));
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }

        AnsiConsole.Profile.Width = Console.IsOutputRedirected ? 120 : AnsiConsole.Profile.Width;
        AnsiConsole.Write(TableOf(outcomes, rounds));
        var summary = new
        {
            rounds = rounds * outcomes.Length,
            deadlocks = outcomes.Sum(one => one.Deadlocks),
            meals = outcomes.Sum(one => one.Meals),
            blocked = outcomes.Sum(one => one.Blocked),
        };
        Console.WriteLine("summary " + JsonSerializer.Serialize(summary));
        return summary.meals == summary.rounds * DiningTable.Seats && summary.blocked == 0 ? 0 : 1;
    }

    /// <summary>In each round, the five diners of a table ask for their forks at the same time, each in a run of its own.</summary>
    private static async Task<Outcome> DineAsync(RunClient runs, RecordedModel model, int rounds, CancellationToken stop)
    {
        var outcome = new Outcome(model, 0, 0, 0);
        for (var round = 0; round < rounds; round++)
        {
            var meals = await Task.WhenAll(Enumerable.Range(0, DiningTable.Seats).Select(EatAsync));
            outcome = new Outcome(
                model,
                outcome.Deadlocks + (meals.Any(meal => meal.Deadlocked) ? 1 : 0),
                outcome.Meals + meals.Count(meal => meal.Ate),
                outcome.Blocked + meals.Count(meal => meal.Blocked)
            );
        }

        return outcome;

        async Task<Meal> EatAsync(int seat)
        {
            var run = await runs.SubmitAsync(
                DinerAgent.Contract,
                new Seat(model.Name, seat, DiningTable.LeftOf(seat), DiningTable.RightOf(seat)),
                plan: plan => plan.Locks("{/model}/fork/{/left}", "{/model}/fork/{/right}").Within(MaxWait),
                cancellationToken: stop
            );
            try
            {
                return (await runs.WaitAsync(run, 2 * MaxWait, stop)).Value;
            }
            catch (RunFailure failure)
            {
                // A run that never gets its locks expires, which counts as a deadlock.
                return new Meal(Ate: false, Deadlocked: failure.Run.Status == "expired", Blocked: false);
            }
        }
    }

    private static Table TableOf(Outcome[] outcomes, int rounds)
    {
        var table = new Table { Border = TableBorder.Ascii2 }.AddColumn("Model");
        foreach (var title in new[] { "Deadlocks, recorded", "Simulated, no locks", "With locks", "Meals with locks" })
        {
            table.AddColumn(new TableColumn(title).RightAligned());
        }

        foreach (var (model, deadlocks, meals, _) in outcomes)
        {
            table.AddRow(
                model.Name,
                Share(model.Deadlocked, model.Episodes),
                Share(Unlocked.Deadlocks(model), Unlocked.Episodes),
                Share(deadlocks, rounds),
                $"{meals:N0} of {rounds * DiningTable.Seats:N0}"
            );
        }

        return table;

        static string Share(int part, int whole) => $"{100.0 * part / whole:0} % of {whole:N0}";
    }

    private sealed record Outcome(RecordedModel Model, int Deadlocks, int Meals, int Blocked);
}
