using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Replay;

// Races, and one branch's wait beside the work of others.
public abstract partial class ReplayContract
{
    [Fact]
    public async Task A_race_keeps_its_winner_when_the_loser_ends_later()
    {
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                var paid = NextAsync(context, "paid");
                await ActAsync(context, await Task.WhenAny(paid, context.SleepAsync(Short, token)) == paid ? "ship" : "cancel");
                return await NextAsync(context) + await NextAsync(context);
            }
        );

        await ActsAsync(1);
        await Fleet.SendAsync(run, "late", name: "paid");
        await ChatAsync(run, "a", "b");

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["cancel"]);
    }

    [Fact]
    public async Task A_child_run_that_ended_in_time_wins_although_the_step_resumes_after_the_limit()
    {
        var finish = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var (child, resume, executions) = (Fleet.JobOf((_, _) => finish.Task), new TaskCompletionSource(), 0);
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                await (++executions == 1 ? Task.CompletedTask : resume.Task);
                return await context.WithTimeoutAsync(
                    "offer",
                    Short,
                    limit => context.CallAsync<string>("child", "listener", child, limit),
                    token
                );
            }
        );
        await Fleet.UntilAsync("run_history WHERE run_id = @run AND type = 'step-resumed'", run);
        finish.SetResult("offer");
        await Fleet.UntilAsync("run WHERE parent_run_id = @run AND ended_at IS NOT NULL", run);
        var (sql, parent) = (Fleet.Units.Dialect, new Persistence.StatementParameter("run", run, Persistence.ColumnKind.Uuid));
        await Fleet.Units.ExecuteAsync(
            new($"UPDATE {sql.Table("run")} SET ended_at = {sql.NowPlus("-600000")} WHERE parent_run_id = @run", parent),
            Token
        );

        resume.SetResult();

        (await Fleet.OutputAsync(run)).ShouldBe("offer");
    }

    [Fact]
    public async Task Unrecorded_work_beside_a_wait_or_a_limit_goes_on()
    {
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                await context.WithTimeoutAsync("first", Long, _ => SendAsync("first"), token);
                return (await Task.WhenAll(NextAsync(context), SendAsync("second")))[0];

                async Task<string> SendAsync(string letter)
                {
                    await Task.Delay(400, token);
                    return await ActAsync(context, letter);
                }
            }
        );

        await ActsAsync(2);
        await Fleet.SendAsync(run, "reply");

        (await Fleet.OutputAsync(run)).ShouldBe("reply");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backoff_beside_a_wait_is_retried_and_leaves_the_wait_intact(bool cancelsSiblings)
    {
        var calls = 0;
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                Func<CancellationToken, Task>[] branches =
                [
                    stop => context.ReceiveAsync<string>("chat", Long, stop),
                    _ =>
                        context.Effect(
                            "request",
                            EffectClass.Keyed,
                            null,
                            (_, _) =>
                                ++calls == 1
                                    ? throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromSeconds(6) }
                                    : Task.FromResult(Log("request"))
                        ),
                ];
                await (
                    cancelsSiblings
                        ? Parallel.ForEachAsync(
                            branches,
                            new ParallelOptions { MaxDegreeOfParallelism = 2 },
                            async (branch, stop) => await branch(stop)
                        )
                        : Task.WhenAll(branches.Select(branch => branch(token)))
                );
                return "";
            }
        );

        await ActsAsync(1);
        await Fleet.SendAsync(run, "callback");

        await Fleet.OutputAsync(run);
    }

    [Fact]
    public async Task Work_that_has_timed_out_starts_no_effect()
    {
        var timedOut = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                await Should.ThrowAsync<TimeoutException>(
                    context.WithTimeoutAsync(
                        "offer",
                        TimeSpan.Zero,
                        async _ => await ActAsync(context, await context.Read("offer", null, _ => timedOut.Task)),
                        token
                    )
                );
                timedOut.TrySetResult("late offer");
                return await ActAsync(context, "fallback") + await NextAsync(context);
            }
        );

        await ChatAsync(run, "");

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["fallback"]);
    }

    [Fact]
    public async Task Code_that_blocks_on_a_call_replays()
    {
        string Block(AgentContext context) => ActAsync(context, "pay").GetAwaiter().GetResult();
        var run = await Fleet.SubmitAsync(async (context, _) => Block(context) + await NextAsync(context));

        await ChatAsync(run, "");

        (await Fleet.OutputAsync(run)).ShouldBe("pay");
    }

    [Fact]
    public async Task A_limit_withdraws_a_question()
    {
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                await Should.ThrowAsync<TimeoutException>(
                    context.WithTimeoutAsync("approval", Short, _ => Task.FromResult(context.AskPerson<bool>("approve", "Pay?")), token)
                );
                return await NextAsync(context);
            }
        );

        await Fleet.WaitsAsync(run);

        (await Fleet.Runs.GetQuestionsAsync(run, Token)).ShouldBeEmpty();
        await Fleet.SendAsync(run, "end");
        await Fleet.OutputAsync(run);
    }

    [Fact]
    public async Task A_question_can_be_answered_while_its_reminder_is_sent()
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                var answer = context.AskPersonAsync<string>("colour", new("Which colour?"), token);
                await NextAsync(context);
                await context.Effect(
                    "remind",
                    EffectClass.Irreversible,
                    null,
                    (_, _) => Task.WhenAll(Task.FromResult(Log("reminder")), sent.Task)
                );
                return await answer;
            }
        );
        await QuestionAsync(run);
        await Fleet.SendAsync(run, "please remind them");
        await ActsAsync(1);

        await AnswerAsync(run, "blue");
        await Fleet.UntilAsync("run_history WHERE run_id = @run AND type = 'question-answered'", run);
        sent.SetResult();

        (await Fleet.OutputAsync(run)).ShouldBe("blue");
        Acts.ShouldBe(["reminder"]);
    }

    [Fact]
    public async Task An_irreversible_call_that_waits_is_made_once()
    {
        var run = await Fleet.SubmitAsync(
            (context, token) =>
                context.Effect(
                    "mail",
                    EffectClass.Irreversible,
                    null,
                    async (_, _) =>
                    {
                        Log("mail");
                        await context.SleepAsync(Short, token);
                        return "";
                    }
                )
        );

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["mail"]);
    }
}
