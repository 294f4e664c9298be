using System.Globalization;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Coordination.Bench.Journal;

/// <summary>Measures what a budget adds to a model call. Two agent types do the same work in alternating rounds, and one budget covers all calls of the second.</summary>
internal static class BudgetLatency
{
    private const string Free = "free";
    private const string Covered = "covered";
    private const int Rounds = 4;

    /// <summary>With an instant model, 16 callers saturate the machine and queue for the budget's row.</summary>
    private static readonly (int InFlight, Calls Each)[] Cases =
    [
        (1, new(Count: 150, ModelMs: 0)),
        (16, new(Count: 30, ModelMs: 0)),
        (64, new(Count: 6, ModelMs: 200)),
    ];

    public static async Task RunAsync()
    {
        var output = Console.Out;
        Console.SetOut(Console.Error);
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(CancellationToken.None, hostNetwork: true);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(CancellationToken.None, durable: true, hostNetwork: true);
        var database = await postgres.NewDatabaseAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(rabbit.Amqp.ToString()).UsePostgres(database).AddRuns());
        builder
            .Services.AddAgent<ModelAgent>(Free, agent => agent.Concurrency = 64)
            .AddAgent<ModelAgent>(Covered, agent => agent.Concurrency = 64);
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await host.StartAsync();
        await host
            .Services.GetRequiredService<BudgetClient>()
            .SetAsync(BudgetScope.Agent(Covered), BudgetPeriod.Month, "bench", usd: 1_000_000);
        var runs = host.Services.GetRequiredService<RunClient>();
        await MeasureAsync(runs, Free, 16, new Calls(30, 0));
        await MeasureAsync(runs, Covered, 16, new Calls(30, 0));

        var table = new MarkdownTable("in flight>", "model ms>", "calls>", "no budget, p50 ms>", "with a budget, p50 ms>", "added ms>");
        foreach (var (inFlight, each) in Cases)
        {
            var times = new Dictionary<string, List<double>>(StringComparer.Ordinal) { [Free] = [], [Covered] = [] };
            for (var round = 0; round < Rounds; round++)
            {
                foreach (var type in round % 2 == 0 ? [Free, Covered] : new[] { Covered, Free })
                    times[type].AddRange(await MeasureAsync(runs, type, inFlight, each));
            }

            var (without, with) = (Percentile.Median(times[Free]), Percentile.Median(times[Covered]));
            table.Add($"{inFlight}", $"{each.ModelMs}", $"{times[Free].Count}", Show(without), Show(with), Show(with - without));
        }

        await CheckChargesAsync(database);
        await output.WriteAsync(table.ToString());
        await host.StopAsync();

        static string Show(double milliseconds) => milliseconds.ToString("0.0", CultureInfo.InvariantCulture);
    }

    private static async Task<IEnumerable<double>> MeasureAsync(RunClient runs, string agentType, int inFlight, Calls each)
    {
        var ended = await Task.WhenAll(
            Enumerable
                .Range(0, inFlight)
                .Select(async _ =>
                    await runs.WaitAsync(
                        await runs.SubmitAsync(Plan.Named("bench").Step("calls", agentType, each)),
                        TimeSpan.FromMinutes(1)
                    )
                )
        );
        return ended.SelectMany(run => run.Outputs["calls"].GetProperty("milliseconds").EnumerateArray().Select(time => time.GetDouble()));
    }

    private static async Task CheckChargesAsync(string database)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var check = source.CreateCommand(
            $"SELECT bool_and((charged_usd IS NOT NULL) = (agent_type = '{Covered}')) FROM coordination.spend"
        );
        if (await check.ExecuteScalarAsync() is not true)
            throw new InvalidOperationException("The budget was not charged for exactly the covered calls, so the figures are void.");
    }
}
