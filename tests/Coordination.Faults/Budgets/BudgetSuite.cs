using Coordination.Faults.Checker;
using Coordination.Faults.Trees;
using Coordination.Testing;

namespace Coordination.Faults.Budgets;

/// <summary>
/// Spenders share two budgets that are too small, while their workers are killed. The suite raises a budget only when it is used up, so the spenders compete for
/// the last of it each time.
/// </summary>
public sealed class BudgetSuite(BudgetSettings settings, Action<string> tell)
{
    private readonly List<Bill> bills = [];
    private readonly HashSet<(string Id, long Revision)> raised = [];
    private long maxRunning;

    public async Task<TreeReport> RunAsync(CancellationToken ct)
    {
        var started = TimeProvider.System.GetTimestamp();
        var starting = Broker.UndisturbedAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var broker = await starting;
        await using var provider = new BillingProvider(settings.Latency);
        await using var fleet = new BudgetFleet(settings, broker, database, provider.Endpoint);
        Tell("the servers are up");
        await fleet.StartAsync(ct);
        Tell("the fleet is up");

        var (submitted, lead) = await SubmitAsync(fleet);
        List<Violation> violations = [];
        try
        {
            await Eventually.Until(
                async () =>
                {
                    await RaiseAsync(fleet, provider, ct);
                    return await IsSettledAsync(fleet, ct);
                },
                settings.MaxWait,
                "all runs to end and all calls to be settled",
                ct
            );
        }
        catch (TimeoutException late)
        {
            var (runs, claims, calls) = (
                await fleet.CountAsync("run WHERE ended_at IS NOT NULL", ct),
                await fleet.CountAsync("step_claim WHERE state = 'open'", ct),
                await fleet.CountAsync("spend WHERE NOT settled", ct)
            );
            violations.Add(
                new(
                    "I-18",
                    $"{late.Message} {runs} runs have ended, {claims} claims are open, {calls} calls are not settled. See {fleet.Logs}."
                )
            );
        }

        Tell("the work has ended");
        if (await fleet.CountAsync("run WHERE lower(status) <> 'completed'", ct) is > 0 and var others)
            violations.Add(new("I-18", $"{others} runs have not completed"));
        var evidence = await BudgetEvidenceReader.ReadAsync(fleet.Store, submitted, lead, ct);
        bills.AddRange(evidence.Final.Select(budget => new Bill(budget.Id, budget.Limit, provider.BillOf(Agents.Under(budget.Id)))));
        evidence = evidence with { Bills = bills, IsStrict = settings.IsStrict };
        violations.AddRange([.. BudgetChecks.Check(evidence), .. Unreached(fleet, evidence)]);
        return new TreeReport(violations, Facts(fleet, provider, evidence), TimeProvider.System.GetElapsedTime(started));

        void Tell(string what) =>
            tell($"seed {settings.Seed}: {what} after {TimeProvider.System.GetElapsedTime(started).TotalSeconds:0} s");
    }

    /// <summary>The first limit of a budget, and each raise. The parts add up to a quarter more than the calls cost without kills.</summary>
    private long PartOf(string[] agentTypes)
    {
        var isDense = agentTypes == Agents.OfPlan;
        var pair = Tariff.Estimate(Tariff.Small, isDense).Usd + Tariff.Estimate(Tariff.Large, isDense).Usd;
        return pair * (settings.Spenders / 4) * settings.Calls * 5 / 4 / (settings.Raises + 1);
    }

    private async Task<(List<Submission> Spenders, Submission Lead)> SubmitAsync(BudgetFleet fleet)
    {
        var (half, lead) = (settings.Spenders / 2, new Submission(Guid.NewGuid(), "acme", "planner"));
        await fleet.SayAsync($"limit {PartOf(Agents.OfType)}");
        await fleet.SayAsync(
            $"lead {lead.RunId} {lead.Tenant} {lead.Requester} {settings.Calls} {half} {PartOf(Agents.OfPlan)} {settings.IsStrict}"
        );
        List<Submission> spenders = [];
        for (var i = 0; i < half; i++)
        {
            var one = new Submission(Guid.NewGuid(), i < half / 2 ? "acme" : "default", $"customer{i % 3}");
            await fleet.SayAsync(
                $"spend {one.RunId} {one.Tenant} {one.Requester} {(i % 2 == 0 ? Tariff.Small : Tariff.Large)} {settings.Calls} {i % 5 == 0}"
            );
            spenders.Add(one);
        }

        return (spenders, lead);
    }

    /// <summary>Raises each budget that holds a step and has no unsettled call, after it has noted the provider's bill under the old limit.</summary>
    private async Task RaiseAsync(BudgetFleet fleet, BillingProvider provider, CancellationToken ct)
    {
        var usedUp = await EvidenceReader.RowsAsync(
            fleet.Store,
            """
            SELECT id, revision, limit_usd FROM coordination.budget b
            WHERE reserved_usd = 0 AND EXISTS (SELECT FROM coordination.budget_wait w WHERE w.budget_id = b.id AND w.revision = b.revision)
            """,
            row => (Id: row.GetString(0), Revision: row.GetInt64(1), Limit: row.GetInt64(2)),
            ct
        );
        foreach (var (id, _, limit) in usedUp.Where(budget => raised.Add((budget.Id, budget.Revision))))
        {
            bills.Add(new Bill(id, limit, provider.BillOf(Agents.Under(id))));
            await fleet.SayAsync($"raise {id} {PartOf(Agents.Under(id))}");
        }
    }

    private async Task<bool> IsSettledAsync(BudgetFleet fleet, CancellationToken ct)
    {
        var running = await fleet.CountAsync(
            "step_claim WHERE state = 'open' AND owner IS NOT NULL AND agent_type IN ('spender', 'delegate')",
            ct
        );
        maxRunning = Math.Max(maxRunning, running);
        return running == 0
            && await fleet.CountAsync("run WHERE ended_at IS NOT NULL", ct) == settings.Spenders + 1
            && await fleet.CountAsync("step_claim WHERE state = 'open'", ct) == 0
            && await fleet.CountAsync("spend WHERE NOT settled", ct) == 0;
    }

    /// <summary>A run in which one of these cases did not occur proves nothing about it.</summary>
    private IEnumerable<Violation> Unreached(BudgetFleet fleet, BudgetEvidence evidence)
    {
        (string What, bool Occurred)[] cases =
        [
            .. BudgetFleet.Failpoints.Select(point => ($"kill at {point}", fleet.KillsAt(point) > 0)),
            ("raise of both budgets", raised.DistinctBy(raise => raise.Id).Count() == 2),
            ("charge without an intent", evidence.UnusedCharges.Count > 0),
            ("call that was cut off", evidence.Calls.Any(call => call.Usd is null)),
            ("paid vote", evidence.Calls.Any(call => !Agents.IsCovered(call.AgentType) && call.Usd > 0)),
        ];
        return cases.Where(one => !one.Occurred).Select(one => new Violation("reach", $"there was no {one.What}"));
    }

    private string[] Facts(BudgetFleet fleet, BillingProvider provider, BudgetEvidence evidence) =>
        [
            $"{settings.Spenders} spenders, up to {maxRunning} at once; {provider.Requests} requests; "
                + $"killed at {string.Join(", ", BudgetFleet.Failpoints.Select(point => $"{point} {fleet.KillsAt(point)}"))}",
            $"{evidence.States.Count} states of budgets; {evidence.UnusedCharges.Count} charges without an intent; "
                + $"{evidence.Calls.Count(call => !Agents.IsCovered(call.AgentType))} calls of voters; {Cost.Sum(evidence.Spend.Select(row => row.Cost))}",
            .. evidence.Final.Select(budget =>
                $"{budget}: {raised.Count(raise => raise.Id == budget.Id)} raises; the bill is {provider.BillOf(Agents.Under(budget.Id))}, "
                + $"and reached at most {bills.Where(bill => bill.BudgetId == budget.Id).Max(bill => 100.0 * bill.Usd / bill.Limit):0.0} % of a limit"
            ),
        ];
}
