using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;
using static Coordination.EndToEnd.Tests.Locks.Lockers;

namespace Coordination.EndToEnd.Tests.Locks;

public sealed class An_interrupted_pivot_in_a_file() : InterruptedPivotContract(onServers: false);

[Trait("needs", "servers")]
public sealed class An_interrupted_pivot_on_servers() : InterruptedPivotContract(onServers: true);

public abstract class InterruptedPivotContract(bool onServers)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, Trait("req", "IDM-11"), Trait("req", "WAL-10")]
    [InlineData("cancel", ReasonCode.Cancelled)]
    [InlineData("force", ReasonCode.Cancelled)]
    [InlineData("release", ReasonCode.LockTimeout)]
    [InlineData("sibling", ReasonCode.NonRetryable)]
    public async Task Is_in_doubt_after_a_suspension_only_if_its_journal_has_a_payment(string cause, string reason)
    {
        await using var fleet = await StartAsync(onServers);

        var ends = await Task.WhenAll(InterruptAsync("none"), InterruptAsync("unknown"), InterruptAsync("paid"));

        ends.ShouldBe([$"{reason}, 1 compensated, 0 left", InDoubt, InDoubt]);

        async Task<string> InterruptAsync(string payment)
        {
            var plan = Trip(new(payment, "sleep")).Locks(payment);
            var run = await fleet.SubmitAsync(
                cause == "sibling" ? plan.Step("other", "locker", new Work(payment, Waits: true, Fails: true)) : plan
            );
            await fleet.UntilAsync(1, $"run WHERE plan LIKE '%\"{payment}\"%' AND steps LIKE '%\"wait\":{{%'");
            if (cause == "sibling")
            {
                fleet.Continue(payment);
            }
            else if (cause == "release")
            {
                await using var work = fleet.Get<IUnitOfWorkFactory>().Create();
                await fleet.Get<LockAdmin>().ReleaseAsync(work, "default", payment, run, "ana", Token);
                await work.CommitAsync(Token);
            }
            else
            {
                await fleet.Runs.CancelAsync(run, "ana", force: cause == "force", cancellationToken: Token);
            }
            return Summary(await fleet.EndAsync(run));
        }
    }

    [Fact, Trait("req", "WAL-10")]
    public async Task Is_in_doubt_after_its_payment_unless_its_agent_declares_the_failure()
    {
        await using var fleet = await StartAsync(onServers);

        var ends = await Task.WhenAll(RunAsync("ask"), RunAsync("break"), RunAsync("overspend"), RunAsync("decline"));

        ends.ShouldBe([InDoubt, InDoubt, InDoubt, "NON_RETRYABLE, 1 compensated, 0 left"]);

        async Task<string> RunAsync(string then)
        {
            RunPlan plan = Trip(new("paid", then)).Budget(usd: 10, whenUsedUp: BudgetMode.Fail);
            var once = new RetryPolicy { MaxAttempts = 1 };
            return Summary(await fleet.RunAsync(plan with { Steps = [plan.Steps[0], plan.Steps[1] with { Retry = once }] }));
        }
    }

    private const string InDoubt = "IN_DOUBT, 0 compensated, 1 left";

    private static PlanBuilder Trip(Checkout checkout) =>
        PlanOf(new("hotel")).Step("pay", "cashier", checkout, after: ["one"], pivot: true);

    private static string Summary(RunInfo run) => $"{run.Reason}, {run.Compensated.Count} compensated, {run.NotCompensated.Count} left";
}
