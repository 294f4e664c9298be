using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;
using static Coordination.EndToEnd.Tests.Budgets.Spenders;

namespace Coordination.EndToEnd.Tests.Budgets;

[Trait("tier", "ci")]
public sealed class A_budget_in_a_file() : BudgetContract(onServers: false);

[Trait("needs", "servers")]
public sealed class A_budget_on_servers() : BudgetContract(onServers: true)
{
    [Fact, Trait("req", "BKP-15")]
    public async Task Leaves_no_step_waiting_however_a_raise_meets_its_suspension()
    {
        await using var fleet = await StartAsync(onServers: true);
        var random = new Random(48);

        await Parallel.ForEachAsync(
            Enumerable.Range(0, 500).Select(_ => random.Next(40)).ToList(),
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = Token },
            async (delay, token) =>
            {
                var run = await fleet.SubmitAsync(PlanOf(new Job()).Budget(usd: 0.5m));
                await fleet.Started(run).Task.WaitAsync(Soon, token);
                await Task.Delay(delay, token);
                await fleet.Budgets.RaiseAsync($"run:{run}", "ana", usd: 1, cancellationToken: token);
            }
        );

        await fleet.UntilAsync("SELECT count(*) = 500 FROM run WHERE status = 'Completed'");
        fleet.Calls.Count.ShouldBe(500);
        (await fleet.NumberAsync("SELECT count(*) FROM run_history WHERE type = 'step-suspended'")).ShouldBeGreaterThan(50);
    }
}

public abstract class BudgetContract(bool onServers)
{
    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    private static Task PriceAsync(Spenders fleet, params string[] models) =>
        fleet.Get<PriceClient>().SetAsync(models.ToDictionary(model => model, _ => ModelPrice.FromUsd(0, 10_000)), "ana", Token);

    [Fact, Trait("req", "BKP-15")]
    [Trait("tier", "smoke")]
    public async Task Holds_a_run_at_its_limit_notifies_once_and_goes_on_after_a_raise()
    {
        await using var fleet = await StartAsync(onServers);
        var run = await fleet.SubmitAsync(PlanOf(new Job(7)).Budget(usd: 5));

        (await fleet.AlertsAsync("budget-held")).ShouldHaveSingleItem().ShouldContain("$5.00 of $5.00 used");
        await fleet.UntilAsync("SELECT count(*) = 1 FROM coord_v1_steps WHERE attempt = 1 AND waiting_on LIKE 'a raise of budget run:%'");
        fleet.Calls.Count.ShouldBe(5);
        (await fleet.AlertsAsync("budget-warning")).ShouldHaveSingleItem();
        (await fleet.Budgets.ListAsync(Token)).Select(budget => (budget.Id, budget.HeldSteps)).ShouldBe([($"run:{run}", 1)]);
        (await fleet.Budgets.HeldRunsAsync($"run:{run}", Token)).ShouldBe([run]);

        await fleet.Budgets.RaiseAsync($"run:{run}", "bo", usd: 2, cancellationToken: Token);

        var end = await fleet.Runs.WaitAsync(run, Soon, Token);
        (end.Status, end.Cost.Own.ToString(), fleet.Calls.Count).ShouldBe(("completed", "$7.00", 7));
        (await fleet.NumberAsync("SELECT count(*) FROM coord_v1_spend_alerts WHERE is_open AND kind = 'budget-held'")).ShouldBe(0);
    }

    [Fact, Trait("req", "BKP-15")]
    public async Task Fails_or_only_warns_by_its_policy_and_never_refuses_a_compensation()
    {
        await using var fleet = await StartAsync(onServers);
        var failing = Plan.Named("two").Step("one", "a0", new Job(), compensateWith: "a0").Step("two", "a1", new Job(), after: ["one"]);

        var ends = await Task.WhenAll(
            fleet.RunAsync(failing.Budget(usd: 1, whenUsedUp: BudgetMode.Fail)),
            fleet.RunAsync(PlanOf(new Job(3)).Budget(tokens: 200, whenUsedUp: BudgetMode.Warn))
        );

        (ends[0].Status, ends[0].Reason, ends[0].Cost.Own.Usd).ShouldBe(("failed", ReasonCode.BudgetExceeded, 2m));
        ends[0].Compensated.ShouldBe(["one"]);
        (ends[1].Status, ends[1].Cost.Own.Tokens).ShouldBe(("completed", 330));
        await fleet.UntilAsync("SELECT count(*) = 2 FROM spend_alert WHERE kind = 'budget-exceeded'");
    }

    [Fact, Trait("req", "REG-08")]
    public async Task Covers_child_and_detached_runs_whose_costs_add_up()
    {
        await using var fleet = await StartAsync(onServers);

        var end = await fleet.RunAsync(PlanOf(new Job(Then: "await")).Budget(usd: 6));

        (end.Cost.Own.Usd, end.Cost.Total.Usd).ShouldBe((1m, 3m));
        await fleet.AlertsAsync("budget-held");
        await fleet.SettledAsync();
        fleet.Calls.Count.ShouldBe(6);
        (
            await fleet.QueryAsync(
                "SELECT scope, max(cost_micro_usd) FROM coord_v1_run_costs GROUP BY scope ORDER BY scope",
                row => $"{row.GetString(0)} {row.GetInt64(1)}"
            )
        ).ShouldBe(["chain 6000000", "own 3000000", "total 3000000"]);
        var units = fleet.Get<IUnitOfWorkFactory>();
        string[] axes = ["agent", "requester", "model"];
        var groups = await units.QueryAsync(
            SpendQueries.By(units.Dialect, axes, DateTimeOffset.UnixEpoch, 10),
            row => SpendQueries.Read(units.Dialect, axes, row),
            Token
        );
        groups
            .Select(group => $"{string.Join(' ', group.Keys)} {group.Spend}")
            .ShouldBe(["a1 ana paid-2026 $5.00", "a0 ana paid-2026 $1.00"]);
    }

    [Fact]
    public async Task Refuses_a_parents_next_call_as_soon_as_its_child_has_used_it_up()
    {
        await using var fleet = await StartAsync(onServers);

        var end = await fleet.RunAsync(PlanOf(new Job(0, Then: "after-child")).Budget(tokens: 5_000, whenUsedUp: BudgetMode.Fail));

        end.Reason.ShouldBe(ReasonCode.BudgetExceeded);
        fleet.Calls.ShouldBe(["wordy"]);
    }

    [Fact, Trait("req", "BKP-11")]
    public async Task Of_an_agent_type_counts_the_period_so_far_and_starts_again_with_the_next()
    {
        await using var fleet = await StartAsync(onServers);
        await fleet.RunAsync(PlanOf(new Job(2)));
        await fleet.SettledAsync();
        (
            await fleet.Budgets.SetAsync(BudgetScope.Agent("a0"), BudgetPeriod.Month, "ana", usd: 2, cancellationToken: Token)
        ).SpentUsd.ShouldBe(2);
        await Testing.Eventually.Until(() => fleet.Get<KnownBudgets>().Covers("a0"), Soon, "the worker to know the budget", Token);

        var run = await fleet.SubmitAsync(PlanOf(new Job()));
        await fleet.AlertsAsync("budget-held");
        (await fleet.RunAsync(PlanOf(new Job(), "a1"))).Status.ShouldBe("completed");
        fleet.Calls.Count.ShouldBe(3);
        var units = fleet.Get<IUnitOfWorkFactory>();
        await units.ExecuteAsync(new Statement($"UPDATE {units.Dialect.Table("budget")} SET period_end = {units.Dialect.Now}"), Token);

        (await fleet.Runs.WaitAsync(run, Soon, Token)).Status.ShouldBe("completed");
        await fleet.SettledAsync();
        var budget = (await fleet.Budgets.FindAsync("agent:a0/month", Token))!;
        (budget.SpentUsd, budget.ReservedUsd, budget.PeriodEndsAt!.Value.Day).ShouldBe((1m, 0m, 1));
    }

    [Fact]
    public async Task In_money_holds_a_model_without_a_price_until_it_gets_one()
    {
        await using var fleet = await StartAsync(onServers);
        var free = await fleet.RunAsync(PlanOf(new Job(Model: "new")).Step("two", "a1", new Job()));
        free.Cost.Own.ToString().ShouldBe("at least $1.00");

        var run = await fleet.SubmitAsync(PlanOf(new Job(Model: "new")).Budget(usd: 5));
        (await fleet.AlertsAsync("budget-held")).ShouldHaveSingleItem().ShouldContain("model 'new' has no price");
        await PriceAsync(fleet, "NEW");

        (await fleet.Runs.WaitAsync(run, Soon, Token)).Cost.Own.ToString().ShouldBe("$1.00");
    }

    [Fact]
    public async Task Never_shows_an_unknown_cost_as_zero_and_gains_no_limit_by_a_raise()
    {
        await using var fleet = await StartAsync(onServers);
        await fleet.SubmitAsync(PlanOf(new Job(3, Model: "new")).Budget(usd: 5, tokens: 200));
        var inTokens = await fleet.SubmitAsync(PlanOf(new Job(3)).Budget(tokens: 200));

        await fleet.UntilAsync(
            "SELECT count(*) = 1 FROM coord_v1_steps WHERE waiting_on LIKE '%(an unknown amount of $5.00 and 110 of 200%'"
        );
        await fleet.UntilAsync("SELECT count(*) = 2 FROM budget_wait");
        (
            await Should.ThrowAsync<ArgumentException>(fleet.Budgets.RaiseAsync($"run:{inTokens}", "ana", usd: 1, cancellationToken: Token))
        ).Message.ShouldContain("limits only tokens");
    }

    [Fact, Trait("req", "BKP-14")]
    public async Task Counts_nothing_for_an_error_the_estimate_for_missing_usage_and_what_a_tool_reports()
    {
        await using var fleet = await StartAsync(onServers);
        await PriceAsync(fleet, "refusing", "silent");

        var ends = await Task.WhenAll(
            new Job[] { new(Model: "refusing"), new(Model: "silent"), new(Then: "tool") }.Select(job =>
                fleet.RunAsync(PlanOf(job).Budget(usd: 5))
            )
        );

        ends.Select(end => end.Cost.Own.ToString()).ShouldBe(["$0.00", "about $1.00", "$1.42"]);
        ends[2].Outputs["one"].GetProperty("usd").GetDecimal().ShouldBe(3.58m);
        await fleet.SettledAsync();
        (await fleet.Budgets.ListAsync(Token))
            .Select(budget => (budget.SpentUsd, budget.ReservedUsd))
            .ShouldBe([(0m, 0m), (1m, 0m), (1.42m, 0m)], ignoreOrder: true);
    }

    [Fact]
    public async Task Is_refused_with_its_cause_if_an_amount_or_a_name_is_wrong()
    {
        await using var fleet = await StartAsync(onServers);

        foreach (var usd in new decimal?[] { null, 0, -1, 2_000_000_000 })
            await Should.ThrowAsync<ArgumentException>(
                fleet.Budgets.SetAsync(BudgetScope.Agent("a0"), BudgetPeriod.Day, "ana", usd, cancellationToken: Token)
            );
        (
            await Should.ThrowAsync<ArgumentException>(
                fleet.Budgets.SetAsync(BudgetScope.Team("nobody"), BudgetPeriod.Day, "ana", 1, cancellationToken: Token)
            )
        ).Message.ShouldContain("no team 'nobody'");
        (
            await Should.ThrowAsync<ArgumentException>(fleet.Budgets.RaiseAsync("run:7", "ana", 1, cancellationToken: Token))
        ).Message.ShouldContain("no budget 'run:7'");
        (
            await Should.ThrowAsync<ArgumentException>(
                fleet.SubmitAsync(
                    PlanOf(new Job()).Build() with
                    {
                        Budget = new() { Usd = 1, WhenUsedUp = "hodl" },
                    }
                )
            )
        ).Message.ShouldContain("hold, fail or warn");
    }
}
