using System.Collections.Concurrent;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Differential;

/// <summary>A checkpoint changes only the cost, and a repeated child run is treated like a repeated effect.</summary>
public sealed class A_repeat_in_a_loop
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> calls = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData("0.6"), InlineData(TestDefaults.Newest)]
    public async Task Stops_the_step_although_a_checkpoint_has_skipped_the_first_effect(string defaults)
    {
        var run = await ScriptedRun.OfAsync((_, context, _) => MonthlyAsync(context, _ => ChargeAsync(context)), defaults);

        (run.Status, calls.Count).ShouldBe((RunInfo.Failed, 1));
        run.Result!.ShouldContain("as in a loop");
    }

    [Theory, InlineData("0.6"), InlineData(TestDefaults.Newest)]
    public async Task Makes_a_declined_call_again_after_each_checkpoint(string defaults)
    {
        var run = await ScriptedRun.OfAsync(
            (_, context, _) => MonthlyAsync(context, _ => Record.ExceptionAsync(() => ChargeAsync(context, declines: 2)).AsTask()),
            defaults
        );

        (run.Status, string.Join(' ', calls)).ShouldBe((RunInfo.Completed, "declined declined paid"));
    }

    [Fact]
    public async Task Is_not_seen_in_an_effect_between_the_read_of_the_checkpoint_and_the_loop()
    {
        var run = await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                var first = context.Kept("next", 0);
                await ChargeAsync(context);
                for (var month = first; month < 3; month++)
                {
                    await context.SleepAsync(Hour, token);
                    await context.KeepAsync("next", month + 1);
                }

                return "done";
            }
        );

        (run.Result, calls.Count, run.Warnings.Count).ShouldBe(("done", 1, 0));
    }

    [Fact]
    public async Task Holds_the_step_if_the_history_cannot_tell_it_from_the_code_before_the_loop()
    {
        await using var host = await Scripted.StartAsync(
            async (_, context, token) =>
            {
                for (var month = context.Kept("next", 0); month < 3; month++)
                {
                    await ChargeAsync(context);
                    await context.KeepAsync("next", month + 1);
                    await context.SleepAsync(Hour, token);
                }

                return "done";
            },
            new() { Defaults = TestDefaults.Newest, ReplayEveryStep = false }
        );
        var run = await host.SubmitAsync("job", plan => plan.Within(TimeSpan.FromDays(2)));

        (await host.StuckAsync(run.RunId)).ShouldContain("checkpoint");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Stops_the_step_at_a_child_run_and_shows_both_intents(bool keeps)
    {
        var run = await ScriptedRun.OfAsync(
            Parent((context, _) => context.CallAsync("pay", Scripted.Contract, new("child"), Token), keeps)
        );

        (run.Status, calls.Count).ShouldBe((RunInfo.Failed, 1));
        run.Result!.ShouldMatch("child run 'pay' again.*as in a loop.*as in a retry");
    }

    [Fact]
    public async Task Marks_the_run_at_a_child_run_under_earlier_defaults()
    {
        var run = await ScriptedRun.OfAsync(
            Parent((context, _) => context.CallAsync("pay", Scripted.Contract, new("child"), Token)),
            "0.6"
        );

        (run.Status, calls.Count).ShouldBe((RunInfo.Completed, 1));
        run.Warnings.ShouldHaveSingleItem().ShouldContain("child run 'pay' again");
    }

    [Theory, InlineData(true, 1), InlineData(false, 3)]
    public async Task Follows_the_declared_intent_of_a_child_run(bool isRetry, int payments)
    {
        var run = await ScriptedRun.OfAsync(
            Parent(
                (context, month) =>
                    context.CallAsync(
                        isRetry ? "pay" : $"pay:{month}",
                        Scripted.Contract,
                        new("child"),
                        isRetry ? plan => plan.Once() : null,
                        Token
                    )
            )
        );

        (run.Status, calls.Count, run.Warnings.Count).ShouldBe((RunInfo.Completed, payments, 0));
    }

    private static async Task<string> MonthlyAsync(AgentContext context, Func<int, Task> pay, bool keeps = true)
    {
        for (var month = keeps ? context.Kept("next", 0) : 0; month < 3; month++)
        {
            await context.SleepAsync(Hour);
            await pay(month);
            await (keeps ? context.KeepAsync("next", month + 1) : Task.CompletedTask);
        }

        return "done";
    }

    private Script Parent(Func<AgentContext, int, Task> pay, bool keeps = true) =>
        (job, context, _) => job == "child" ? ChargeAsync(context) : MonthlyAsync(context, month => pay(context, month), keeps);

    private Task<string> ChargeAsync(AgentContext context, int declines = 0) =>
        context.Effect(
            "charge",
            EffectClass.Keyed,
            null,
            (_, _) =>
            {
                calls.Enqueue(calls.Count < declines ? "declined" : "paid");
                return calls.Count <= declines ? throw new PermanentFailure("Declined.") : Task.FromResult("paid");
            }
        );
}
