using Coordination.Client;
using Coordination.Operations;
using Coordination.Persistence;
using Coordination.TestHost.Tests.Laws;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Budgets;

/// <summary>Which budget covers a run. Each call costs $1.</summary>
[Trait("req", "BKP-11"), Trait("tier", "wide")]
public sealed class A_budget_for_each_customer
{
    private static readonly BudgetScope EachKey = BudgetScope.Key("*");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Gives_each_key_of_each_tenant_its_own_limit_whichever_characters_it_has()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(EachKey, usd: 1);
        await shop.SetAsync(BudgetScope.Key("default", "a*"), usd: 2);
        await shop.SetAsync(BudgetScope.Key("default/a"), usd: 3);
        string?[] keys = ["a*", "a", "ab", "A", "a ", "a/month", @"a\*", "*", "a compensation", "'\"; --%", "a\nb", new('é', 100), null];

        foreach (var (index, key) in keys.Index())
            await shop.RunAsync(key, new($"{index}", Calls: 4));
        await shop.RunAsync("a", new("elsewhere", Calls: 4), tenant: "other");

        keys.Select((_, index) => shop.BillOf($"{index}")).ShouldBe([2, 3, .. keys.Skip(2).Select(_ => 1)]);
        shop.BillOf("elsewhere").ShouldBe(1);
        foreach (var budget in (await shop.Budgets.ListAsync(Token)).Where(budget => !budget.IsRule))
            (await shop.Budgets.FindAsync($"key:{budget.Covers}/month", Token)).ShouldNotBeNull().Id.ShouldBe(budget.Id);
    }

    [Fact]
    public async Task Holds_all_keys_of_a_tenant_together_and_no_other_tenant()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(BudgetScope.Tenant("*"), usd: 3);

        await shop.RunAsync("a", new("one", Calls: 2), tenant: "one");
        await shop.RunAsync("b", new("one", Calls: 2), tenant: "one");
        var other = await shop.RunAsync("a", new("two", Calls: 3), tenant: "two");

        (shop.BillOf("one"), await shop.StatusAsync(other)).ShouldBe((3, RunInfo.Completed));
        (await shop.Get<BudgetStore>().CoverageAsync(Token)).AgentTypes.ShouldBeEmpty();
    }

    [Fact]
    public async Task Follows_the_most_specific_rule_and_keeps_what_was_spent_through_every_change()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(EachKey, usd: 2);
        await shop.RunAsync("trial-1", new("trial"));

        await shop.SetAsync(BudgetScope.Key("default/trial-*"), usd: 3);
        await shop.SetAsync(EachKey, usd: 4);
        await ShouldHaveAsync(3, "key:default/trial-*/month");
        (await Should.ThrowAsync<ArgumentException>(shop.Budgets.RemoveAsync("key:default/trial-1/month", Token))).Message.ShouldContain(
            "follows the rule"
        );
        (await Should.ThrowAsync<ArgumentException>(shop.Budgets.RaiseAsync("key:*/month", "ana", 1, null, Token))).Message.ShouldContain(
            "is a rule"
        );

        await shop.Budgets.RaiseAsync("key:default/trial-1/month", "ana", usd: 10, cancellationToken: Token);
        await shop.SetAsync(BudgetScope.Key("default/trial-*"), usd: 5);
        await ShouldHaveAsync(13, rule: null);
        await shop.Budgets.RemoveAsync("key:default/trial-1/month", Token);
        await ShouldHaveAsync(5, "key:default/trial-*/month");
        await shop.Budgets.RemoveAsync("key:default/trial-*/month", Token);
        await ShouldHaveAsync(4, "key:*/month");
        await shop.Budgets.RemoveAsync("key:*/month", Token);
        (await shop.Budgets.ListAsync(Token)).ShouldBeEmpty();

        async Task ShouldHaveAsync(decimal limit, string? rule)
        {
            var budget = (await shop.OfKeyAsync("trial-1")).ShouldNotBeNull();
            (budget.LimitUsd, budget.SpentUsd, budget.Rule).ShouldBe((limit, 1m, rule));
        }
    }

    [Fact]
    public async Task Charges_a_run_with_another_key_to_both_unless_its_origin_has_none()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(EachKey, usd: 3);

        await shop.RunAsync("a", new("a") { Detached = new("a", Calls: 5) { Key = "b" } });
        await shop.RunAsync(key: null, new("batch", Calls: 3) { Detached = new("c", Calls: 5) { Key = "c" } });

        (shop.BillOf("a"), (await shop.OfKeyAsync("b"))!.SpentUsd, shop.BillOf("c")).ShouldBe((3, 2m, 3));
    }

    [Fact]
    public async Task Covers_a_run_below_any_number_of_run_budgets_and_displaces_none_of_them()
    {
        await using var shop = await Customers.StartAsync();
        foreach (var period in Enum.GetValues<BudgetPeriod>())
        {
            await shop.SetAsync(EachKey, usd: 3, period);
            await shop.SetAsync(BudgetScope.Tenant("*"), usd: 100, period);
        }

        await shop.RunAsync("a", Nested("a", depth: 12, _ => 100));
        await shop.RunAsync("b", Nested("b", depth: 6, level => level == 2 ? 1 : 100));

        (shop.BillOf("a"), shop.BillOf("b")).ShouldBe((3, 1));

        static Errand Nested(string account, int depth, Func<int, decimal> limitAt) =>
            Enumerable
                .Range(0, depth)
                .Aggregate(new Errand(account, Calls: 5), (inner, level) => new(account, 0) { Detached = inner, OwnUsd = limitAt(level) });
    }

    [Fact]
    public async Task Covers_turns_schedules_reruns_and_continuations()
    {
        await using var shop = await Customers.StartAsync();
        var (runs, errand) = (shop.Test.Runs, new Errand("a", Calls: 2));
        var earlier = await shop.RunAsync("a", errand);
        await shop.SetAsync(EachKey, usd: 1);
        var expired = await shop.RunAsync("a", errand, within: TimeSpan.FromDays(2));
        await shop.Test.AdvanceAsync(TimeSpan.FromDays(3), Token);
        var bill = shop.BillOf("a");

        await runs.Conversation(Spender.First, "chat").SendAsync(errand, "m1", new() { FairnessKey = "a" }, Token);
        await runs.RunAgainAsync(earlier, "spend", cancellationToken: Token);
        await runs.ContinueAsync(expired, cancellationToken: Token);
        await shop.Get<ScheduleClient>()
            .PutAsync("nightly", Spender.PlanOf(errand), new() { Cron = "0 0 * * *", FairnessKey = "a" }, Token);
        await shop.Test.AdvanceAsync(TimeSpan.FromDays(1), Token);

        ((await shop.OfKeyAsync("a"))!.HeldSteps, shop.BillOf("a")).ShouldBe((4, bill));
    }

    [Fact]
    public async Task Loses_its_key_in_an_erasure_and_keeps_what_was_spent()
    {
        await using var shop = await Customers.StartAsync(coordination => coordination.Services.AddErasureClient());
        await shop.SetAsync(BudgetScope.Key("default/mia*"), usd: 2);
        var run = await shop.RunAsync("mia@example.org", new("mia", Calls: 2));

        await shop.Get<ErasureClient>().EraseRunAsync(run, cancellationToken: Token);
        await shop.SetAsync(BudgetScope.Key("default/zoe*"), usd: 9);

        var budget = (await shop.OfKeyAsync("mia@example.org")).ShouldNotBeNull();
        (budget.Covers, budget.SpentUsd, budget.LimitUsd).ShouldBe(("default/[erased]", 2m, 2m));
        await shop.RunAsync("mia@example.org", new("mia"));
        (shop.BillOf("mia"), (await shop.OfKeyAsync("mia@example.org"))!.Covers).ShouldBe((2, "default/mia@example.org"));
    }

    [Fact]
    public async Task Is_deleted_when_its_customer_is_idle_unless_it_has_a_run_or_a_limit_of_its_own()
    {
        await using var shop = await Customers.StartAsync(coordination =>
            coordination.AddRuns(runs => runs.KeepEnded = TimeSpan.FromDays(2))
        );
        await shop.SetAsync(EachKey, usd: 1, BudgetPeriod.Day);
        await shop.SetAsync(BudgetScope.Key("default/own"), usd: 5, BudgetPeriod.Day);
        await shop.RunAsync("idle", new("idle"));
        await shop.RunAsync("raised", new("raised"));
        await shop.Budgets.RaiseAsync("key:default/raised/day", "ana", usd: 1, cancellationToken: Token);
        await shop.RunAsync("asleep", new("asleep", Calls: 2) { SleepsDays = 5 });

        await shop.Test.AdvanceAsync(TimeSpan.FromDays(4), Token);
        await shop.Test.SweepAsync(Token);

        (await shop.Budgets.ListAsync(Token))
            .Select(budget => budget.Covers)
            .ShouldBe(["*", "default/own", "default/raised", "default/asleep"], ignoreOrder: true);
        await shop.Test.AdvanceAsync(TimeSpan.FromHours(25), Token);
        await shop.RunAsync("idle", new("idle", Calls: 2));
        (shop.BillOf("asleep"), shop.BillOf("idle")).ShouldBe((1, 2));
    }

    [Fact]
    public async Task Is_saved_for_a_restore_only_if_it_has_changed_since_the_backup()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(EachKey, usd: 5);
        await shop.RunAsync("earlier", new("earlier"));
        await shop.Test.AdvanceAsync(TimeSpan.FromHours(1), Token);
        var backup = shop.Get<TimeProvider>().GetUtcNow().AddMinutes(-1);
        await shop.RunAsync("later", new("later"));

        var file = await new RestoreReads(shop.Get<IUnitOfWorkFactory>()).SaveAsync(backup, Token);

        file.Budgets.Select(budget => budget.Id).ShouldBe(["key:*/month", (await shop.OfKeyAsync("later"))!.Id], ignoreOrder: true);
    }
}
