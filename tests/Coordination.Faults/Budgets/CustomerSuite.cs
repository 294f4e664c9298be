using Coordination.Faults.Checker;
using Coordination.Testing;

namespace Coordination.Faults.Budgets;

/// <summary>
/// One strict rule gives each key too little, while the workers are killed. One key has a lead with child and detached runs, and another has
/// several runs. A new period begins only when a budget is used up, and a key's bill must never exceed its limit times its periods.
/// </summary>
public sealed class CustomerSuite(BudgetSettings settings)
{
    private const int Runs = 6;
    private const int Calls = 6;

    /// <summary>About a third of what the lead's key needs.</summary>
    private static readonly long Limit = 10 * Tariff.Estimate(Tariff.Large, isStrict: true).Usd;

    private readonly Dictionary<string, int> periods = new(StringComparer.Ordinal) { ["lead"] = 1, ["many"] = 1 };
    private readonly List<Violation> violations = [];

    public async Task<IReadOnlyList<Violation>> RunAsync(CancellationToken ct)
    {
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var broker = await Broker.UndisturbedAsync(ct);
        await using var provider = new BillingProvider(settings.Latency);
        await using var fleet = new BudgetFleet(settings, broker, database, provider.Endpoint);
        await fleet.StartAsync(ct);
        var (many, quiet) = (Enumerable.Range(0, Runs).Select(_ => Guid.NewGuid()).ToList(), Guid.NewGuid());
        await fleet.SayAsync($"each-key {Limit}");
        await fleet.SayAsync($"as lead {Guid.NewGuid()} lead {Calls} {Runs}");
        foreach (var run in many)
        {
            await fleet.SayAsync($"as many {run} spender {Calls} 0");
        }

        await UntilAsync(async () => (await UsedUpAsync(fleet, ct)).Count == periods.Count, "both budgets to be used up");
        await fleet.SayAsync($"as quiet {quiet} spender 1 0");
        await UntilAsync(
            async () => await fleet.CountAsync($"run WHERE run_id = '{quiet}' AND status = 'Completed'", ct) == 1,
            "the run of another key to complete meanwhile"
        );
        await UntilAsync(
            async () =>
            {
                foreach (var key in await UsedUpAsync(fleet, ct))
                {
                    Check(key);
                    await EndPeriodAsync(fleet, key, ct);
                }

                return await fleet.CountAsync("run WHERE status = 'Completed'", ct) == 2 * Runs + 2;
            },
            "all runs to complete"
        );

        periods.Keys.ToList().ForEach(Check);
        violations.AddRange(
            BudgetFleet
                .Failpoints.Where(point => fleet.KillsAt(point) == 0)
                .Select(point => new Violation("reach", $"there was no kill at {point}"))
        );
        return violations;

        Task UntilAsync(Func<Task<bool>> isReached, string what) =>
            Eventually.Until(isReached, settings.MaxWait, $"{what} (see {fleet.Logs})", ct);

        void Check(string key)
        {
            var bill = key == "lead" ? provider.BillOf(Agents.OfPlan) : provider.BillOf(many);
            if (bill > Limit * periods[key])
            {
                violations.Add(new("bill", $"the bill of key {key} is {bill} after {periods[key]} period(s) of {Limit}"));
            }
        }
    }

    /// <summary>Lists the keys whose budget holds a step and has no unsettled call.</summary>
    private static async Task<IReadOnlyList<string>> UsedUpAsync(BudgetFleet fleet, CancellationToken ct) =>
        await EvidenceReader.RowsAsync(
            fleet.Store,
            """
            SELECT fairness_key FROM coordination.budget b WHERE reserved_usd = 0 AND period_end > now()
              AND EXISTS (SELECT FROM coordination.budget_wait w WHERE w.budget_id = b.id AND w.revision = b.revision)
            """,
            row => row.GetString(0),
            ct
        );

    private async Task EndPeriodAsync(BudgetFleet fleet, string key, CancellationToken ct)
    {
        periods[key]++;
        await using var end = fleet.Store.CreateCommand("UPDATE coordination.budget SET period_end = now() WHERE fairness_key = $1");
        end.Parameters.AddWithValue(key);
        await end.ExecuteNonQueryAsync(ct);
    }
}
