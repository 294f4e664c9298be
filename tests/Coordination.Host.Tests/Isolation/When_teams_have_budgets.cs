using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;
using Npgsql;
using static Coordination.Host.Tests.Isolation.PayingTeams;

namespace Coordination.Host.Tests.Isolation;

/// <summary>Budgets work under team logins, and nothing that the team tin does moves a budget of the team gold.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
[Trait("tier", "wide")]
public sealed class When_teams_have_budgets(Intruders intruders, PayingTeams teams) : IClassFixture<PayingTeams>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private NpgsqlDataSource Tin => intruders.As("tin");

    private string GoldsBudget => $"team:{intruders.TeamInstallation.NameOf("gold")}/month";

    [Fact]
    [Trait("req", "BKP-15")]
    public async Task A_plan_s_budget_holds_its_step_and_the_team_reads_the_cost_and_what_is_left()
    {
        var run = await teams.Tin.SubmitAsync(PlanOf("tin-free", new Purchase(3)).Budget(usd: 0.05m), null, Cancel);
        await HeldAsync($"run:{run}");
        (await teams.Tin.GetAsync(run, Cancel)).ShouldNotBeNull().Cost.Total.Usd.ShouldBe(0.04m);

        await teams.Budgets.RaiseAsync($"run:{run}", "ada", usd: 0.1m, cancellationToken: Cancel);

        var ended = await CompletedAsync(teams.Tin, run);
        ended.Cost.Own.ShouldBe(new Spend(60_000, 3_300, Calls: 3, 0, 0));
        OutputOf(ended).UsdLeft.ShouldBe(0.09m);
    }

    [Fact]
    [Trait("req", "BKP-11")]
    public async Task The_budgets_of_a_team_and_of_an_agent_type_hold_calls_until_they_are_raised()
    {
        await Task.WhenAll(
            HoldAndRaiseAsync(teams.Gold, teams.GoldsScope, "gold-work"),
            HoldAndRaiseAsync(teams.Tin, teams.TinsScope, "tin-work")
        );

        var byTeam =
            $"SELECT DISTINCT agent_type FROM coordination.coord_v1_spend WHERE team = '{intruders.TeamInstallation.NameOf("gold")}'";
        (await intruders.Owner.ReadAsync(byTeam)).ShouldBe(["gold-work"]);

        async Task HoldAndRaiseAsync(RunClient client, BudgetScope scope, string agentType)
        {
            var budget = await teams.LimitAsync(scope, usd: 0.01m);
            var run = await client.SubmitAsync(PlanOf(agentType, new Purchase(1)), null, Cancel);
            await HeldAsync(budget.Id);

            await teams.Budgets.RaiseAsync(budget.Id, "ada", Plenty, cancellationToken: Cancel);

            OutputOf(await CompletedAsync(client, run)).UsdLeft.ShouldBe(Plenty - 0.02m);
            await teams.SettledAsync(run);
        }
    }

    [Fact]
    public async Task A_made_up_claim_or_that_of_another_team_charges_and_shows_nothing()
    {
        var (before, golds) = (await GoldsBudgetsAsync(), await ClaimAsync(teams.GoldsRun));

        foreach (var claim in (string[])[golds, $"'{Guid.NewGuid()}', 1"])
        {
            (await Tin.ReadAsync(Charge(claim, "key", "1000"))).ShouldBe(["fenced"]);
            (await Tin.ReadAsync($"SELECT concat(usd, tokens) FROM coordination.budget_left({claim})")).ShouldBe([""]);
            (await Tin.ReadAsync($"SELECT step_id FROM coordination.budgets_of_claim({claim})")).ShouldBeEmpty();
        }
        await Tin.ShouldRefuseAsync(Outcome(teams.GoldsRun, "buy", "key", "1000"));
        await Tin.ShouldRefuseAsync($"UPDATE coordination.step_claim SET run_id = '{teams.GoldsRun}'");
        await Tin.ShouldRefuseAsync("UPDATE coordination.budget SET spent_usd = 0");
        await Tin.ShouldRefuseAsync("DELETE FROM coordination.spend");

        var cost = $"SELECT '' WHERE coordination.cost_of_run('{teams.GoldsRun}') IS NOT NULL";
        (await Tin.ReadAsync(cost)).ShouldBeEmpty();
        (await intruders.As("gold").ReadAsync(cost)).ShouldNotBeEmpty();
        (await intruders.As("gold").ReadAsync($"SELECT step_id FROM coordination.budgets_of_claim({golds})")).ShouldBe(["buy"]);
        (await Tin.ReadAsync("SELECT agent_type FROM coordination.budget_coverage() WHERE agent_type IS NOT NULL")).ShouldBe(["tin-work"]);
        (await GoldsBudgetsAsync()).ShouldBe(before);
    }

    [Fact]
    public async Task Negative_and_huge_amounts_are_refused_or_capped_and_count_only_for_their_team()
    {
        var (before, claim) = (await GoldsBudgetsAsync(), await ClaimAsync(teams.TinsRun));
        var run = await teams.Tin.SubmitAsync(PlanOf("tin-work", new Purchase(1)), null, Cancel);
        await CompletedAsync(teams.Tin, run);

        foreach (var amount in (string[])["-1", "10000000001", $"{long.MaxValue}", "NULL"])
        {
            var refused = await Should.ThrowAsync<PostgresException>(() => Tin.ReadAsync(Charge(claim, "key", amount)));
            refused.SqlState.ShouldBe(PostgresErrorCodes.NumericValueOutOfRange, amount);
        }
        await Tin.ShouldRefuseAsync(Outcome(run, "buy", "largest", $"{long.MaxValue}"));
        await Tin.ReadAsync(Outcome(run, "buy", "negative", "-1000000000000"));
        await Tin.ReadAsync(Outcome(run, "buy", "huge", "1000000000000"));

        await teams.SettledAsync(run);
        (await teams.Tin.GetAsync(run, Cancel)).ShouldNotBeNull().Cost.Own.Usd.ShouldBe(10_000.02m);
        (await GoldsBudgetsAsync()).ShouldBe(before);
    }

    [Fact]
    public async Task In_a_shared_run_a_team_cannot_report_the_cost_of_another_team_s_call()
    {
        var before = (await teams.Budgets.FindAsync(GoldsBudget, Cancel))!.SpentUsd;
        var plan = PlanOf("gold-work", new Purchase(1, Purchase.InCall)).Step("other", "tin-work", new Purchase(0));
        var run = await intruders.TeamInstallation.Shop.SubmitAsync(plan, null, Cancel);
        var inFlight = $"SELECT effect_key FROM coordination.spend WHERE run_id = '{run}' AND state = 'begun'";
        await intruders.UntilAsync(inFlight);
        await intruders.UntilAsync(
            $"SELECT '' FROM coordination.step_claim WHERE run_id = '{run}' AND step_id = 'other' AND state <> 'open'"
        );

        await Tin.ReadAsync(Outcome(run, "other", (await intruders.Owner.ReadAsync(inFlight))[0], "7000000"));

        teams.Gate(run).SetResult();
        await CompletedAsync(intruders.TeamInstallation.Shop, run);
        await teams.SettledAsync(run);
        (await teams.Budgets.FindAsync(GoldsBudget, Cancel))!.SpentUsd.ShouldBe(before + 0.02m);
    }

    [Fact]
    public async Task A_forged_origin_does_not_put_a_run_under_another_team_s_budget()
    {
        var before = await GoldsBudgetsAsync();
        Guid[] runs = [Guid.CreateVersion7(), Guid.CreateVersion7()];

        await intruders.TeamInstallation.SendAsync(
            "tin",
            Submission(runs[0], origin: teams.GoldsRun),
            Submission(runs[1], origin: teams.TinsRun)
        );

        await Task.WhenAll(runs.Select(teams.SettledAsync));
        var links = $"SELECT run_id::text FROM coordination.run_chain WHERE run_id IN ('{runs[0]}', '{runs[1]}')";
        (await intruders.Owner.ReadAsync(links)).ShouldBe([$"{runs[1]}"]);
        (await GoldsBudgetsAsync()).ShouldBe(before);

        static OutgoingMessage Submission(Guid run, Guid origin) =>
            TeamInstallation.Message(
                Wire.RunsEndpoint,
                new SubmitRun
                {
                    RunId = run,
                    Plan = PlanOf("tin-work", new Purchase(1)),
                    Requester = "tin",
                    Origin = new() { RunId = origin, StepId = "buy" },
                },
                run
            );
    }

    [Fact]
    public async Task A_budget_that_its_team_keeps_locked_does_not_stop_the_settling_of_others()
    {
        var before = (await teams.Budgets.FindAsync(GoldsBudget, Cancel))!.SpentUsd;
        await using var session = await Tin.OpenConnectionAsync(Cancel);
        await using var transaction = await session.BeginTransactionAsync(Cancel);
        await using var charge = new NpgsqlCommand(Charge(await ClaimAsync(teams.TinsRun), "locked", "1"), session);
        await charge.ExecuteNonQueryAsync(Cancel);
        await Tin.ReadAsync(Outcome(teams.TinsRun, "buy", "behind the lock", "1"));

        var run = await teams.Gold.SubmitAsync(PlanOf("gold-work", new Purchase(1)), null, Cancel);

        await teams.SettledAsync(run);
        (await teams.Budgets.FindAsync(GoldsBudget, Cancel))!.SpentUsd.ShouldBe(before + 0.02m);
        var unsettled = $"SELECT effect_key FROM coordination.spend WHERE run_id = '{teams.TinsRun}' AND NOT settled";
        (await intruders.Owner.ReadAsync(unsettled)).ShouldBe(["behind the lock"]);
        await transaction.RollbackAsync(Cancel);
        await teams.SettledAsync(teams.TinsRun);
    }

    [Fact]
    public async Task A_call_without_a_budget_makes_two_round_trips_like_an_unpaid_effect_and_a_covered_call_three()
    {
        const int Each = 30;
        var started = TimeProvider.System.GetTimestamp();

        var requests = await teams.Counter.RecordAsync(async () =>
        {
            (await RoundTripsAsync("tin-free", new Purchase(Each, Effects: Each))).ShouldBe(Enumerable.Repeat(2, 2 * Each));
            (await RoundTripsAsync("tin-work", new Purchase(Each))).ShouldBe(Enumerable.Repeat(3, Each));
        });

        // The cache of budgets is refreshed at most twice a second, however many calls there are.
        var maxRefreshes = 2 + (int)(2 * TimeProvider.System.GetElapsedTime(started).TotalSeconds);
        requests.Count(request => request.Contains("budget_coverage", StringComparison.Ordinal)).ShouldBeLessThanOrEqualTo(maxRefreshes);

        // Another team submits, so that its polls for the run's end do not pass the counter.
        async Task<IReadOnlyList<int>> RoundTripsAsync(string agentType, Purchase purchase)
        {
            var run = await intruders.TeamInstallation.Shop.SubmitAsync(PlanOf(agentType, purchase), null, Cancel);
            var ended = await CompletedAsync(intruders.TeamInstallation.Shop, run);
            // Other tests compare the budget's amounts, so this one leaves no call unsettled.
            await teams.SettledAsync(run);
            return OutputOf(ended).RoundTrips;
        }
    }

    private static async Task<RunInfo> CompletedAsync(RunClient client, Guid run)
    {
        var ended = await client.WaitAsync(run, TimeSpan.FromSeconds(20), Cancel);
        ended.Status.ShouldBe("completed", ended.Reason);
        return ended;
    }

    private static Purchased OutputOf(RunInfo run) => run.Outputs["buy"].Deserialize<Purchased>(JsonSerializerOptions.Web)!;

    private Task HeldAsync(string budget) => intruders.UntilAsync($"SELECT '' FROM coordination.budget_wait WHERE budget_id = '{budget}'");

    /// <summary>The id and epoch of the run's claim, as arguments of a function.</summary>
    private async Task<string> ClaimAsync(Guid run) =>
        (await intruders.Owner.ReadAsync($"SELECT format('%L, %s', id, epoch) FROM coordination.step_claim WHERE run_id = '{run}'"))[0];

    private async Task<IReadOnlyList<string>> GoldsBudgetsAsync()
    {
        var rows = await intruders.Owner.ReadAsync(
            $"SELECT b::text FROM coordination.budget b WHERE id IN ('{GoldsBudget}', 'run:{teams.GoldsRun}') ORDER BY id"
        );
        rows.Count.ShouldBe(2);
        return rows;
    }

    private static string Charge(string claim, string key, string amount) =>
        $"SELECT verdict FROM coordination.charge({claim}, '{key}', 'listed', {amount}, {amount}, {amount}, {amount})";

    /// <summary>The outcome of a model call of the first attempt, with this cost and as many tokens.</summary>
    private static string Outcome(Guid run, string step, string key, string amount) =>
        $"""
            INSERT INTO coordination.effect_journal (run_id, seq, kind, step_id, compensating, attempt, epoch, worker, at, tool, class, effect_key, status, model,
              input_tokens, output_tokens, cost_micro_usd, hash)
            SELECT '{run}', 1000 + coalesce(max(seq), 0), 'outcome', '{step}', FALSE, 1, 1, 'by hand', now(), 'model@1', 'pure', '{key}', 'succeeded', 'listed',
              {amount}, {amount}, {amount}, '' FROM coordination.effect_journal WHERE run_id = '{run}'
            """;
}
