using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

[Trait("tier", "wide")]
public sealed class A_customer_beyond_its_budget_in_a_file : A_customer_beyond_its_budget
{
    private protected override Task<Installation> StartAsync() =>
        EmbeddedInstallation.StartAsync(new(Seed: 0, Installation.KeepEnded, []) { Defaults = TestDefaults.Newest });
}

[Trait("tier", "wide"), Trait("needs", "servers")]
public sealed class A_customer_beyond_its_budget_in_a_team : A_customer_beyond_its_budget
{
    private protected override Task<Installation> StartAsync() => ServerInstallation.StartAsync();
}

/// <summary>The provider's bill is the oracle.</summary>
[Trait("kind", "counterexample"), Trait("req", "BKP-11")]
public abstract class A_customer_beyond_its_budget
{
    [Fact]
    public async Task Is_held_at_its_limit_while_another_finishes_and_goes_on_after_each_kind_of_relief()
    {
        await using var installation = await StartAsync();
        var operations = Enum.GetValues<Relief>()
            .Select((relief, index) => new Overspend(relief, Limit: 4 + index % 3) { Erases = true, Crashes = index % 2 == 0 });

        var trial = await Trial.RunAsync(new History(Seed: 0, Installation.KeepEnded, [.. operations]), installation);

        Assert.True(trial.Violation is null, $"{trial}");
    }

    [Fact, Trait("req", "BKP-16")]
    public async Task Still_has_its_loop_held_at_round_50()
    {
        await using var installation = await StartAsync();
        await Overspend.SetAsync(installation, BudgetScope.Key("*"), usd: 60);
        await Overspend.SetAsync(installation, BudgetScope.Tenant("*"), usd: 60);
        var acme = new Shopper(installation, "acme", "acme");

        var first = await acme.SubmitAsync(new("acme") { Loops = true });

        await acme.RequireAsync(bill: 50, ended: [], isHeld: true);
        var budgets = await installation.Operator.GetRequiredService<BudgetClient>().ListAsync(TestContext.Current.CancellationToken);
        budgets.Single(budget => budget.HeldSteps > 0).Id.ShouldBe($"loop:{first}");
    }

    private protected abstract Task<Installation> StartAsync();
}
