using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using static Coordination.EndToEnd.Tests.Locks.Lockers;

namespace Coordination.EndToEnd.Tests.Locks;

public sealed class A_hold_limit_in_a_file() : HoldLimitContract(onServers: false);

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_hold_limit_on_servers() : HoldLimitContract(onServers: true);

public abstract class HoldLimitContract(bool onServers)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "LCK-04")]
    public async Task Ends_a_budget_hold_only_if_another_run_waits_for_the_lock()
    {
        await using var fleet = await StartAsync(onServers);
        // The first run of a process is slow, and must not count against a limit.
        await fleet.RunAsync(PlanOf(new("first", Calls: Paying())).Locks("first").Budget(usd: 10));
        Guid[] unwanted =
        [
            await fleet.SubmitAsync(Paying().Records("step").HoldLimit(Limit).Budget(usd: 1)),
            await fleet.SubmitAsync(Paying().RunLocks("run").RunHoldLimit(Limit).Budget(usd: 1)),
            await fleet.SubmitAsync(PlanOf(new("parent", Calls: Paying())).Locks("parent").HoldLimit(Limit).Budget(usd: 1)),
        ];
        await fleet.UntilAsync(3, "coord_v1_steps WHERE step_id = 'pay' AND status = 'dispatched'");
        var wanted = await fleet.SubmitAsync(Paying().Locks("wanted").HoldLimit(Limit).Budget(usd: 1));
        await fleet.UntilAsync(1, "lock_request WHERE name = 'wanted'");
        var waiter = await fleet.SubmitAsync(PlanOf(new("waiter")).Locks("wanted"));

        var lost = await fleet.EndAsync(wanted);
        await fleet.SweptEndAsync(waiter);

        (await fleet.CountAsync("run_history WHERE type = 'lock-revoked'")).ShouldBe(1);
        lost.Reason.ShouldBe(ReasonCode.LockTimeout);
        lost.Detail!.ShouldContain("budget");
        var budgets = fleet.Get<BudgetClient>();
        foreach (var run in unwanted)
            await budgets.RaiseAsync($"run:{run}", "ana", usd: 10, cancellationToken: Token);
        (await Task.WhenAll(unwanted.Select(fleet.EndAsync))).ShouldAllBe(end => end.Status == "completed");
    }

    [Fact, Trait("req", "LCK-04")]
    public async Task Is_the_expiry_of_a_question_under_the_lock()
    {
        await using var fleet = await StartAsync(onServers);
        var asks = new Work("asks", Asks: true);
        await fleet.SubmitAsync(PlanOf(asks).Locks("step"));
        await fleet.SubmitAsync(PlanOf(asks).RunLocks("run"));
        await fleet.SubmitAsync(PlanOf(new("parent", Calls: PlanOf(asks))).Locks("parent"));
        await fleet.SubmitAsync(
            PlanOf(new("outer", Calls: PlanOf(asks).RunLocks("outer").RunHoldLimit(TimeSpan.FromHours(9)))).Locks("outer")
        );

        await Eventually.Until(async () => (await fleet.Runs.GetQuestionsAsync(null, Token)).Count == 4, Soon, "the questions", Token);

        foreach (var question in await fleet.Runs.GetQuestionsAsync(null, Token))
            question.EndsAt!.Value.ShouldBe(TimeProvider.System.GetUtcNow().AddHours(1), TimeSpan.FromMinutes(5));
    }

    private static PlanBuilder Paying() => Plan.Named("pay").Step("pay", "cashier", new Checkout("paid"));
}
