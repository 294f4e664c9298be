using Coordination.Workers;

namespace Coordination.TestHost.Tests.Budgets;

/// <summary>The default deadline is seven days, and each hold begins on the second day of a month.</summary>
[Trait("req", "BKP-11")]
public sealed class A_run_that_its_customer_s_budget_holds
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Outlasts_two_months_together_with_the_runs_that_await_it()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(BudgetScope.Key("*"), usd: 2);
        var run = await shop.RunAsync("a", new("a") { Child = new("a", Calls: 0) { Child = new("a", Calls: 4) } });

        await shop.SkipToNextMonthAsync();
        (await shop.StatusAsync(run), shop.BillOf("a")).ShouldBe((RunInfo.Running, 4));
        await shop.SkipToNextMonthAsync();

        (await shop.StatusAsync(run), shop.BillOf("a")).ShouldBe((RunInfo.Completed, 5));
    }

    [Fact]
    public async Task Expires_at_a_deadline_of_its_own_and_can_be_continued()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(BudgetScope.Tenant("default"), usd: 2);
        var run = await shop.RunAsync("a", new("a", Calls: 3), within: TimeSpan.FromDays(3));

        await shop.SkipToNextMonthAsync();
        (await shop.StatusAsync(run)).ShouldBe(RunInfo.Expired);
        var next = await shop.Test.Runs.ContinueAsync(run, cancellationToken: Token);

        ((await shop.Test.RunToEndAsync(next, Token)).Status, shop.BillOf("a")).ShouldBe((RunInfo.Completed, 3));
    }

    [Fact]
    public async Task Expires_after_three_months_if_no_period_can_pay_for_its_call()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(BudgetScope.Key("*"), usd: 0.5m);
        var run = await shop.RunAsync("a", new("a"));

        await shop.Test.AdvanceAsync(TimeSpan.FromDays(90), Token);
        (await shop.StatusAsync(run)).ShouldBe(RunInfo.Running);
        await shop.Test.AdvanceAsync(TimeSpan.FromDays(11), Token);

        (await shop.StatusAsync(run), shop.BillOf("a")).ShouldBe((RunInfo.Expired, 0));
    }

    [Fact]
    public async Task Keeps_its_deadline_if_its_own_budget_holds_it_instead()
    {
        await using var shop = await Customers.StartAsync();
        await shop.SetAsync(BudgetScope.Key("*"), usd: 5);
        var run = await shop.RunAsync("a", new("a", Calls: 2) { OwnUsd = 1 });

        await shop.Test.AdvanceAsync(TimeSpan.FromDays(8), Token);

        (await shop.StatusAsync(run)).ShouldBe(RunInfo.Expired);
    }
}
