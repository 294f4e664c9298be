using Coordination.Client;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests;

/// <summary>Each call of these agents takes skipped time.</summary>
[Trait("tier", "wide"), Trait("run", "alone"), Trait("req", "RTY-19")]
public sealed class An_agent_that_works_for_hours
{
    private static readonly EffectTool Patch = new("patch", EffectClass.Irreversible) { Scope = ["number"] };
    private static readonly TimeSpan Call = TimeSpan.FromMinutes(4);

    private readonly List<int> applied = [];
    private SkippingClock? clock;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData("0.7", 500, RunInfo.Completed), InlineData("0.6", 50, RunInfo.Failed)]
    public async Task Takes_500_approvals_unless_it_has_earlier_defaults(string defaults, int approved, string status)
    {
        await using var test = await Scripted.StartAsync(
            async (_, context, token) =>
            {
                for (var number = 0; number < 500; number++)
                {
                    if (await context.AskPersonAsync<bool>($"patch-{number}", new("Apply it?"), token))
                        await ApplyAsync(context, number, TimeSpan.Zero);
                }
                return "done";
            },
            new() { Defaults = defaults, ReplayEveryStep = false }
        );
        var run = await test.SubmitAsync("code");

        for (var number = 0; number < approved; number++)
            await test.AnswerAsync(run, $"patch-{number}", true, Token);

        (await test.RunToEndAsync(run.RunId, Token)).Status.ShouldBe(status);
        applied.ShouldBe(Enumerable.Range(0, approved));
    }

    [Fact]
    public async Task Completes_eight_hours_of_irreversible_calls_in_one_attempt()
    {
        await using var test = await StartAsync(calls: 120);
        var started = test.Now();

        var run = await test.RunToEndAsync(await test.SubmitAsync("code"), Token);

        run.Value.Text.ShouldBe("attempt 1");
        (test.Now() - started).ShouldBeGreaterThan(TimeSpan.FromHours(8));
        applied.ShouldBe(Enumerable.Range(0, 120));
    }

    [Theory, InlineData("0.6", false), InlineData("0.7", true)]
    public async Task Fails_after_three_timeouts_under_earlier_defaults_or_its_own_timeout(string defaults, bool hasTimeout)
    {
        await using var test = await StartAsync(calls: 120, defaults);
        var run = await test.SubmitAsync("code", hasTimeout ? plan => plan.Timeout(TimeSpan.FromMinutes(15)) : null);

        var ended = await test.RunToEndAsync(run.RunId, Token);

        (ended.Reason, applied.Count).ShouldBe((ReasonCode.DeadlineExceeded, 9));
        ended.Detail.ShouldNotBeNull().ShouldContain("timeoutMs");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task In_an_endless_loop_asks_after_each_24_working_hours_and_fails_if_it_is_refused(bool sleeps)
    {
        await using var test = await StartAsync(calls: int.MaxValue, sleeps: sleeps);
        var run = await test.SubmitAsync("code");

        await test.AnswerAsync(run, await QuestionAsync(test, run), true, Token);
        await test.AnswerAsync(run, await QuestionAsync(test, run), false, Token);

        (await test.RunToEndAsync(run.RunId, Token)).Reason.ShouldBe(ReasonCode.LivelockStopped);
        (applied.Count * Call).TotalHours.ShouldBe(48, tolerance: 0.25);
    }

    [Fact]
    public async Task Under_a_budget_that_only_warns_asks_too_and_expires_without_an_answer()
    {
        await using var test = await StartAsync(calls: int.MaxValue);
        var run = await test.SubmitAsync("code", plan => plan.Budget(usd: 5, whenUsedUp: BudgetMode.Warn));
        await QuestionAsync(test, run);

        await test.AdvanceAsync(TimeSpan.FromDays(7), Token);

        (await test.RunToEndAsync(run.RunId, Token)).Status.ShouldBe(RunInfo.Expired);
        (applied.Count * Call).TotalHours.ShouldBe(24, tolerance: 0.25);
    }

    [Fact, Trait("req", "BKP-11")]
    public async Task Under_the_budget_of_its_customer_asks_too()
    {
        await using var test = await StartAsync(calls: 400);
        var budgets = test.Services.GetRequiredService<BudgetClient>();
        await budgets.SetAsync(BudgetScope.Key("*"), BudgetPeriod.Month, "ana", usd: 50, cancellationToken: Token);

        await QuestionAsync(test, await test.SubmitAsync("code"));

        (applied.Count * Call).TotalHours.ShouldBe(24, tolerance: 0.25);
    }

    [Fact]
    public async Task Under_a_budget_goes_on_until_its_deadline()
    {
        await using var test = await StartAsync(calls: int.MaxValue);
        var run = await test.SubmitAsync("code", plan => plan.Budget(usd: 5).Within(TimeSpan.FromHours(26)));

        (await test.RunToEndAsync(run.RunId, Token)).Reason.ShouldBe(ReasonCode.DeadlineExceeded);

        (applied.Count * Call).TotalHours.ShouldBe(26, tolerance: 0.25);
    }

    [Fact]
    public async Task Times_out_in_an_irreversible_call_and_leaves_it_to_an_operator()
    {
        await using var test = await Scripted.StartAsync(
            async (_, context, _) =>
            {
                await ApplyAsync(context, 0, TimeSpan.Zero);
                return await context.Effect("deploy", EffectClass.Irreversible, 1, HangAsync);
            },
            configure: coordination => coordination.AddRuns(runs => runs.DefaultTimeout = TimeSpan.FromSeconds(3))
        );
        var run = await test.SubmitAsync("code");

        (await QuestionAsync(test, run, "effect:")).ShouldEndWith(":1");

        applied.ShouldBe([0, -1]);

        async Task<string> HangAsync(string key, CancellationToken token)
        {
            applied.Add(-1);
            await Task.Delay(Timeout.Infinite, token);
            return key;
        }
    }

    [Theory, InlineData(4, 0), InlineData(2, 10)]
    public async Task Forgets_the_crashes_of_its_workers_only_if_it_gets_further(int calls, int remaining)
    {
        await using var test = await StartAsync(calls, sleeps: true);
        var run = await test.SubmitAsync("code");
        await test.AdvanceAsync(TimeSpan.Zero, Token);
        var units = test.Services.GetRequiredService<IUnitOfWorkFactory>();
        await using (var work = units.Create())
        {
            work.Execute($"UPDATE coordination.step_claim SET crashes = {10} WHERE run_id = {run.RunId}");
            await work.CommitAsync(Token);
        }

        await test.AdvanceAsync(TimeSpan.FromMinutes(2), Token);

        var crashes = await units.QueryAsync(
            $"SELECT crashes FROM coordination.step_claim WHERE run_id = {run.RunId}",
            row => row.Int("crashes"),
            Token
        );
        crashes.ShouldBe([remaining]);
    }

    [Theory, InlineData(30, RunInfo.Rejected), InlineData(365, RunInfo.Completed)]
    public async Task Watches_for_months_if_its_host_allows_such_a_deadline(int maxDays, string status)
    {
        await using var test = await Scripted.StartAsync(
            async (_, context, token) =>
            {
                for (var week = 0; week < 26; week++)
                    await context.SleepAsync(TimeSpan.FromDays(7), token);
                return "done";
            },
            configure: coordination => coordination.AddRuns(runs => runs.MaxDeadline = TimeSpan.FromDays(maxDays))
        );

        var run = await test.RunToEndAsync((await test.SubmitAsync("watch", plan => plan.Within(TimeSpan.FromDays(200)))).RunId, Token);

        run.Status.ShouldBe(status);
        $"{run.Problems}".Contains("Coordination:Runs:MaxDeadline", StringComparison.Ordinal).ShouldBe(status == RunInfo.Rejected);
    }

    private async Task<CoordinationTestHost> StartAsync(int calls, string defaults = "0.7", bool sleeps = false)
    {
        var test = await Scripted.StartAsync(
            async (_, context, token) =>
            {
                for (var number = 0; number < calls; number++)
                {
                    await ApplyAsync(context, number, Call);
                    if (sleeps && number % 10 == 1)
                        await context.SleepAsync(TimeSpan.FromMinutes(1), token);
                }
                return $"attempt {context.Attempt}";
            },
            new() { Defaults = defaults },
            // An endless loop is replayed less often with longer attempts.
            calls == int.MaxValue
                ? coordination => coordination.AddRuns(runs => runs.DefaultTimeout = TimeSpan.FromMinutes(55))
                : null
        );
        clock = test.Services.GetRequiredService<SkippingClock>();
        return test;
    }

    private Task<int> ApplyAsync(AgentContext context, int number, TimeSpan takes) =>
        context.Effect(
            Patch,
            new { number },
            (_, _) =>
            {
                clock?.SkipTo(clock.GetUtcNow() + takes);
                applied.Add(number);
                return Task.FromResult(number);
            }
        );

    private static async Task<string> QuestionAsync(CoordinationTestHost test, Guid run, string prefix = "more-work:")
    {
        await test.StuckAsync(run);
        var id = (await test.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem().QuestionId;
        id.ShouldStartWith(prefix);
        TreeWait.ForAnswer(id, endsAt: null).Actor.ShouldBe(WaitActor.Operator);
        return id;
    }
}
