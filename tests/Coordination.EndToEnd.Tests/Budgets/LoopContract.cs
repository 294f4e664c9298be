using Coordination.Sagas.Runs;
using static Coordination.EndToEnd.Tests.Budgets.Spenders;

namespace Coordination.EndToEnd.Tests.Budgets;

[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class A_loop_in_a_file() : LoopContract(onServers: false)
{
    [Fact]
    public Task Is_not_seen_in_polling_paging_batches_or_work_with_effects() => ShouldNotBeSeenInOrdinaryWorkAsync();
}

[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class A_loop_on_servers() : LoopContract(onServers: true)
{
    [Fact, Trait("long", "overlap")]
    public Task Is_not_seen_in_polling_paging_batches_or_work_with_effects() => ShouldNotBeSeenInOrdinaryWorkAsync();
}

[Trait("req", "LCK-08")]
public abstract class LoopContract(bool onServers)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "BKP-16")]
    public async Task Is_reported_at_20_rounds_held_at_50_and_goes_on_with_the_budget_that_a_person_gives_it()
    {
        await using var fleet = await StartAsync(onServers);
        Job[] loops = [new(Then: "child"), new(Then: "detached"), new(Then: "child", Types: 5), new(Then: "detached", Types: 5)];
        var roots = await Task.WhenAll(loops.Select(job => fleet.SubmitAsync(PlanOf(job))));

        await fleet.UntilAsync("SELECT count(*) = 4 FROM spend_alert WHERE kind = 'budget-held'");
        fleet.Calls.Count.ShouldBe(4 * 50);
        (await fleet.AlertsAsync("loop")).Count.ShouldBe(4);
        (await fleet.AlertsAsync("budget-held")).ShouldAllBe(message => message.Contains("It has cost $50.00"));

        await fleet.Budgets.RaiseAsync($"loop:{roots[1]}", "ana", usd: 3, cancellationToken: Token);

        await fleet.UntilAsync("SELECT count(*) = 5 FROM spend_alert WHERE kind = 'budget-held'");
        fleet.Calls.Count.ShouldBe(4 * 50 + 3);
    }

    private protected async Task ShouldNotBeSeenInOrdinaryWorkAsync()
    {
        await using var fleet = await StartAsync(onServers);

        await fleet.SubmitAsync(PlanOf(new Job(Then: "detached", Types: 1, Left: 200)));
        await fleet.SubmitAsync(PlanOf(new Job(Calls: 0, Then: "child", Left: 200)));
        await fleet.SubmitAsync(PlanOf(new Job(Then: "batch", Left: 199)));
        await fleet.SubmitAsync(PlanOf(new Job(Then: "acts", Left: 60)));

        // The deadline applies to progress, because the total time depends on the machine.
        for (var runs = 60; runs <= 660; runs += 60)
            await fleet.UntilAsync($"SELECT count(*) >= {runs} FROM run");
        for (var runs = 60; runs <= 660; runs += 60)
            await fleet.UntilAsync($"SELECT count(*) >= {runs} FROM run WHERE status = 'Completed'");
        (await fleet.NumberAsync("SELECT count(*) FROM run")).ShouldBe(660);
        (await fleet.NumberAsync("SELECT count(*) FROM spend_alert WHERE kind <> 'expensive-chain'")).ShouldBe(0);
    }

    [Fact]
    public async Task Goes_on_under_the_default_policy_and_is_reported_with_its_cost()
    {
        await using var fleet = await StartAsync(onServers, new RunsOptions().Loops);

        await fleet.SubmitAsync(PlanOf(new Job(Then: "detached", Left: 55)));

        await fleet.UntilAsync("SELECT count(*) = 55 FROM run WHERE status = 'Completed'");
        (await fleet.AlertsAsync("loop")).ShouldHaveSingleItem();
        (await fleet.AlertsAsync("expensive-chain")).ShouldHaveSingleItem();
    }
}
