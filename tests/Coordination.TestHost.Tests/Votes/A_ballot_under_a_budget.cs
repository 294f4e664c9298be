using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Votes;

/// <summary>Each ballot costs 3,300 tokens, so the second one uses up a budget of 4,000.</summary>
[Trait("tier", "wide")]
public sealed class A_ballot_under_a_budget
{
    private static CancellationToken Token => Board.Token;

    [Fact]
    public async Task Fails_once_a_strict_budget_is_used_up()
    {
        await using var board = await StartAsync(TestDefaults.Newest);

        var run = await board.Test.SubmitAsync("3", plan => plan.Budget(tokens: 4_000, whenUsedUp: BudgetMode.Fail, strict: true));

        var end = await board.Test.RunToEndAsync(run.RunId, Token);
        (end.Status, end.Cost.Total.Tokens).ShouldBe((RunInfo.Failed, 6_600));
        end.Detail!.ShouldContain("cannot pay for another ballot");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Is_held_until_the_budget_is_raised_or_the_run_is_cancelled(bool isCancelled)
    {
        await using var board = await StartAsync(TestDefaults.Newest);
        var (test, budgets) = (board.Test, board.Test.Services.GetRequiredService<BudgetClient>());
        // The deadline is the run's next check of the ballot, and the raise must not bring it forward.
        var run = await test.SubmitAsync("3", plan => plan.Within(TimeSpan.FromMinutes(3.5)).Budget(tokens: 4_000, strict: true));
        await test.AdvanceAsync(TimeSpan.FromSeconds(10), Token);
        (await board.Ballots.ListAsync(cancellationToken: Token)).Count.ShouldBe(2);
        (await budgets.HeldRunsAsync($"run:{run.RunId}", Token)).ShouldNotBeEmpty();

        await (
            isCancelled
                ? test.Runs.CancelAsync(run, "ana", cancellationToken: Token)
                : budgets.RaiseAsync($"run:{run.RunId}", "ana", tokens: 100, cancellationToken: Token)
        );

        (await test.RunToEndAsync(run.RunId, Token)).Status.ShouldBe(isCancelled ? RunInfo.Cancelled : RunInfo.Completed);
    }

    [Fact, Trait("tier", "wide"), Trait("req", "BKP-11")]
    public async Task Is_held_by_the_strict_budget_of_its_customer_which_moves_the_deadline_of_its_run()
    {
        await using var board = await StartAsync(TestDefaults.Newest);
        var (test, budgets) = (board.Test, board.Test.Services.GetRequiredService<BudgetClient>());
        var budget = await budgets.SetAsync(BudgetScope.Tenant("default"), BudgetPeriod.Month, "ana", null, 4_000, default, true, Token);
        var run = await test.SubmitAsync("3");

        await test.AdvanceAsync(TimeSpan.FromMinutes(10), Token);

        (await board.Ballots.ListAsync(cancellationToken: Token)).Count.ShouldBe(2);
        (await test.Runs.GetAsync(run.RunId, Token))!.DeadlineAt.ShouldBe(budget.PeriodEndsAt!.Value.AddDays(7));
    }

    [Fact]
    public async Task Fails_once_the_strict_budget_of_a_voter_is_used_up()
    {
        await using var board = await StartAsync(TestDefaults.Newest);
        await board.Test.AdvanceAsync(TimeSpan.Zero, Token);
        var budgets = board.Test.Services.GetRequiredService<BudgetClient>();
        await budgets.SetAsync(
            BudgetScope.Agent("v0"),
            BudgetPeriod.Month,
            "ana",
            tokens: 1_000,
            mode: BudgetMode.Fail,
            strict: true,
            cancellationToken: Token
        );

        var end = await board.Test.RunToEndAsync((await board.Test.SubmitAsync("2")).RunId, Token);

        end.Detail!.ShouldContain("Budget agent:v0/month cannot pay for another ballot");
    }

    [Theory, InlineData("0.5", true), InlineData(TestDefaults.Newest, false)]
    public async Task Is_opened_under_the_old_defaults_and_under_a_budget_that_is_not_strict(string defaults, bool strict)
    {
        await using var board = await StartAsync(defaults);

        var run = await board.Test.SubmitAsync("3", plan => plan.Budget(tokens: 4_000, whenUsedUp: BudgetMode.Fail, strict: strict));

        (await board.Test.RunToEndAsync(run.RunId, Token)).Status.ShouldBe(RunInfo.Completed);
    }

    [Fact]
    public async Task Is_opened_in_a_compensation()
    {
        await using var board = await StartAsync(TestDefaults.Newest);
        var plan = Plan.Named("payout")
            .Budget(tokens: 4_000, whenUsedUp: BudgetMode.Fail, strict: true)
            .Step("first", "reverser", new Job("2"), compensateWith: "reverser")
            .Step("second", "scripted", new Job("1"), after: ["first"]);

        var end = await board.Test.RunToEndAsync(await board.Test.Runs.SubmitAsync(plan, cancellationToken: Token), Token);

        (end.FailedStep, end.Compensated.Single(), end.Cost.Total.Tokens).ShouldBe(("second", "first", 9_900));
    }

    private static Task<Board> StartAsync(string defaults) =>
        Board.StartAsync(
            defaults,
            [Board.Policy with { Rule = new() { Kind = Sagas.Consensus.QuorumKind.Unanimity } }],
            VoteAsync,
            services => services.AddAgent<Reverser>("reverser")
        );

    private static async Task<string> VoteAsync(string times, AgentContext context, CancellationToken token)
    {
        for (var i = 0; i < int.Parse(times, provider: null); i++)
            await context.VoteAsync<Verdict>($"vote-{i}", "payouts", "Pay it?", "Pay Pay Pay", token);
        return "paid";
    }

    private sealed class Reverser : ICompensatingAgent<Job, Note>
    {
        public async Task<Note> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) =>
            new(await VoteAsync(job.Name, context, cancellationToken));

        public Task CompensateAsync(Job job, Note note, AgentContext context, CancellationToken cancellationToken) =>
            VoteAsync("1", context, cancellationToken);
    }
}
