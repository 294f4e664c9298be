using System.Collections.Concurrent;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Differential;

/// <summary>An agent does not act on a guess about its child.</summary>
public sealed class A_fallback_after_a_child_run
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> calls = new();

    private string Calls => string.Join(' ', calls);

    [Fact]
    public async Task Is_made_if_the_child_has_left_nothing()
    {
        var run = await RunAsync((context, token) => FailureAsync(context, "fail", token));

        (run.Status, Calls, run.Warnings.Count).ShouldBe((RunInfo.Completed, "wallet", 0));
    }

    [Fact]
    public async Task Is_stopped_if_an_act_of_the_child_stands_which_the_failure_names()
    {
        RunFailure? failure = null;
        var run = await RunAsync(async (context, token) => failure = await FailureAsync(context, "pay fail", token));

        (run.Status, Calls).ShouldBe((RunInfo.Failed, "card"));
        run.Result!.ShouldMatch(@"card@1 \(done\).*AcceptStandingActs");
        failure!.Run.StandingActs.ShouldHaveSingleItem().ShouldContain("card@1");
        failure.Message.ShouldContain("card@1");
    }

    [Fact]
    public async Task Is_stopped_if_the_child_has_expired_with_an_unknown_outcome()
    {
        var run = await RunAsync((context, token) => FailureAsync(context, "doubt", token));

        (run.Status, Calls).ShouldBe((RunInfo.Failed, "card"));
        run.Result!.ShouldContain("card@1 (in doubt)");
    }

    [Fact]
    public async Task Is_stopped_although_a_checkpoint_has_skipped_the_failure()
    {
        var run = await RunAsync(
            async (context, token) =>
            {
                if (!context.Kept("tried", false))
                {
                    await FailureAsync(context, "pay fail", token);
                    await context.KeepAsync("tried", true);
                }

                await context.SleepAsync(Hour, token);
            }
        );

        (run.Status, Calls).ShouldBe((RunInfo.Failed, "card"));
    }

    [Fact]
    public async Task Marks_the_run_under_earlier_defaults()
    {
        var run = await RunAsync((context, token) => FailureAsync(context, "pay fail", token), "0.6");

        (run.Status, Calls).ShouldBe((RunInfo.Completed, "card wallet"));
        run.Warnings.ShouldHaveSingleItem().ShouldContain("card@1");
    }

    [Theory]
    [InlineData("sleep pay", TestDefaults.Newest, RunInfo.Completed, "wallet")]
    [InlineData("pay sleep", TestDefaults.Newest, RunInfo.Failed, "card")]
    [InlineData("sleep pay", "0.6", RunInfo.Completed, "wallet card")]
    public async Task Follows_a_time_limit_only_after_the_cancelled_child_has_left_nothing(
        string job,
        string defaults,
        string status,
        string expected
    )
    {
        var run = await RunAsync((context, token) => LimitAsync(context, job, token), defaults);

        (run.Status, Calls).ShouldBe((status, expected), run.Result);
    }

    [Theory, InlineData(false, false), InlineData(true, false), InlineData(false, true)]
    public async Task Is_stopped_while_a_child_that_has_lost_a_race_still_runs(bool isInHelper, bool stopsWaiting)
    {
        var run = await RunAsync(
            async (context, token) =>
            {
                using var waits = CancellationTokenSource.CreateLinkedTokenSource(token);
                Task child = isInHelper ? HelperAsync() : Card(context, "sleep pay", waits.Token);
                await Task.WhenAny(child, context.SleepAsync(Hour, token));
                if (stopsWaiting)
                {
                    Cancel(waits);
                    await child.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }

                async Task HelperAsync() => await Card(context, "sleep pay", token);
            }
        );

        (run.Status, Calls).ShouldBe((RunInfo.Failed, ""));
        run.Result!.ShouldContain("'card' still runs");

        static void Cancel(CancellationTokenSource source) => source.Cancel();
    }

    [Theory, InlineData(1, 2), InlineData(2, 1)]
    public async Task Is_stopped_while_a_child_that_has_lost_against_a_time_limit_still_runs(int limitMinutes, int workMinutes)
    {
        var run = await RunAsync(
            (context, token) =>
                Task.WhenAny(
                    Card(context, "sleep pay", token),
                    context.WithTimeoutAsync(
                        "other",
                        TimeSpan.FromMinutes(limitMinutes),
                        async limited =>
                        {
                            await context.SleepAsync(TimeSpan.FromMinutes(workMinutes), limited);
                            return true;
                        },
                        token
                    )
                )
        );

        (run.Status, Calls).ShouldBe((RunInfo.Failed, ""));
        run.Result!.ShouldContain("'card' still runs");
    }

    [Theory]
    [InlineData("pay", 2, false, RunInfo.Failed, "card"), InlineData("pay", 2, true, RunInfo.Failed, "card")]
    [InlineData("pay", 0, false, RunInfo.Completed, "card wallet"), InlineData("nothing", 2, false, RunInfo.Completed, "wallet")]
    public async Task Is_stopped_by_the_acts_of_a_child_that_has_completed_within_a_limit_that_passes(
        string job,
        int hours,
        bool keeps,
        string status,
        string expected
    )
    {
        var run = await RunAsync(
            async (context, token) =>
            {
                await Record.ExceptionAsync(() => context.WithTimeoutAsync("wait", Hour, WorkAsync, token));
                await context.SleepAsync(2 * Hour, token);

                async Task<bool> WorkAsync(CancellationToken limit)
                {
                    if (!keeps || !context.Kept("called", false))
                    {
                        await Card(context, job, limit);
                        await context.KeepAsync("called", true);
                    }

                    await context.SleepAsync(hours * Hour, limit);
                    return true;
                }
            }
        );

        (run.Status, Calls).ShouldBe((status, expected), run.Result);
    }

    [Theory, InlineData(false, RunInfo.Failed, "card"), InlineData(true, RunInfo.Completed, "card wallet")]
    public async Task Is_stopped_by_a_loser_that_has_completed_unless_the_code_was_awaiting_it(bool awaits, string status, string expected)
    {
        var run = await RunAsync(
            async (context, token) =>
            {
                var child = Card(context, "sleep pay", token);
                await Task.WhenAny(child, context.SleepAsync(Hour, token));
                await (awaits ? child : context.SleepAsync(4 * Hour, token));
            }
        );

        (run.Status, Calls).ShouldBe((status, expected), run.Result);
    }

    [Fact]
    public async Task Is_no_name_for_an_act_after_children_that_the_agent_takes_as_they_end()
    {
        var run = await RunAsync(
            async (context, token) =>
            {
                List<Task> open =
                [
                    Card(context, "sleep pay", token),
                    context.CallAsync("quick", Scripted.Contract, new Job("nothing"), token),
                ];
                while (open.Count > 0)
                {
                    open.Remove(await Task.WhenAny(open));
                    await context.SleepAsync(4 * Hour, token);
                }
            }
        );

        (run.Status, Calls).ShouldBe((RunInfo.Completed, "card wallet"), run.Result);
    }

    [Fact]
    public async Task Is_no_name_for_an_act_beside_a_child_that_the_agent_awaits_later()
    {
        var run = await RunAsync(
            async (context, token) =>
            {
                var child = Card(context, "sleep pay", token);
                await context.SleepAsync(Hour, token);
                await ActAsync(context, "mail");
                await child;
            }
        );

        (run.Status, Calls).ShouldBe((RunInfo.Completed, "mail card wallet"));
    }

    [Theory, InlineData("card", RunInfo.Completed, "card wallet"), InlineData("other", RunInfo.Failed, "card")]
    public async Task Is_made_after_the_agent_has_accepted_the_acts_of_that_child(string name, string status, string expected)
    {
        var run = await RunAsync(
            async (context, token) =>
            {
                await LimitAsync(context, "pay sleep", token);
                context.AcceptStandingActs(name);
            }
        );

        (run.Status, Calls).ShouldBe((status, expected));
    }

    private static Task<Note> Card(AgentContext context, string job, CancellationToken token) =>
        context.CallAsync("card", Scripted.Contract, new Job(job), plan => plan.Within(5 * Hour), token);

    private static async Task<RunFailure?> FailureAsync(AgentContext context, string job, CancellationToken token)
    {
        try
        {
            await Card(context, job, token);
            return null;
        }
        catch (RunFailure failure)
        {
            return failure;
        }
    }

    private static async Task LimitAsync(AgentContext context, string job, CancellationToken token)
    {
        try
        {
            await context.WithTimeoutAsync("wait", Hour, limit => Card(context, job, limit), token);
        }
        catch (TimeoutException)
        {
            // The caller falls back.
        }
    }

    /// <summary>The parent pays from the wallet after its first try, and then outlives the child. A child does what its job says.</summary>
    private Task<ScriptedRun> RunAsync(Func<AgentContext, CancellationToken, Task> first, string defaults = TestDefaults.Newest) =>
        ScriptedRun.OfAsync(
            async (job, context, token) =>
            {
                foreach (var word in job == "job" ? ["first", "wallet", "sleep"] : job.Split(' '))
                {
                    await (
                        word switch
                        {
                            "first" => first(context, token),
                            "wallet" => ActAsync(context, "wallet"),
                            "pay" => ActAsync(context, "card"),
                            "doubt" => ActAsync(context, "card", new IOException("The connection was reset.")),
                            "nothing" => Task.CompletedTask,
                            "sleep" => context.SleepAsync(3 * Hour, token),
                            _ => throw new PermanentFailure("Refused."),
                        }
                    );
                }

                return "done";
            },
            defaults,
            firstWait: 6 * Hour
        );

    private Task ActAsync(AgentContext context, string name, Exception? error = null) =>
        context.Effect(
            name,
            EffectClass.Irreversible,
            null,
            (_, _) =>
            {
                calls.Enqueue(name);
                return error is null ? Task.CompletedTask : Task.FromException(error);
            }
        );
}
