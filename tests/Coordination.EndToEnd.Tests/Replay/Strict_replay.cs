using Coordination.EndToEnd.Tests.Transactions;
using Coordination.Testing;
using Coordination.Workers;
using Npgsql;

namespace Coordination.EndToEnd.Tests.Replay;

public sealed class StrictReplayHost() : ReplayHost(onServers: true, strictReplay: true);

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class Strict_replay(StrictReplayHost host) : ReplayContract(host.Fleet), IClassFixture<StrictReplayHost>
{
    [Fact]
    public async Task A_limit_does_not_outlast_its_winner_when_the_next_commit_is_slow()
    {
        const string IsBlocking =
            "SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))";
        var result = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var child = Fleet.JobOf((_, token) => result.Task.WaitAsync(token));
        var run = await Fleet.SubmitAsync(
            async (context, stop) =>
                await ActAsync(
                    context,
                    await context.WithTimeoutAsync(
                        "child",
                        Messages.Listeners.Long,
                        token => context.CallAsync<string>("child", "listener", child, token),
                        stop
                    )
                )
        );
        await Fleet.UntilAsync("coord_v1_waits WHERE run_id = @run AND reason <> 'queued'", run);

        await using var database = NpgsqlDataSource.Create(Fleet.Database!);
        await using (var blocker = await database.OpenConnectionAsync(Token))
        {
            await using var transaction = await blocker.BeginTransactionAsync(Token);
            await blocker.RunAsync("LOCK coordination.effect_journal IN SHARE MODE");
            result.SetResult("won");
            await Eventually.Until(
                async () => await blocker.RunAsync(IsBlocking) is true,
                Messages.Listeners.MaxWait,
                "a commit to wait for the journal",
                Token
            );
            // Longer than the scheduler waits before it treats a step as idle or blocked.
            await blocker.RunAsync("SELECT pg_sleep(2)");
        }

        (await Fleet.OutputAsync(run)).ShouldBe("won");
        Acts.ShouldBe(["won"]);
    }

    [Fact]
    public async Task A_fallback_without_a_declaration_is_held_before_the_failed_call_is_retried()
    {
        await using var older = Fleet = await Messages.Listeners.CreateAsync(onServers: true, strictReplay: true, defaults: "0.5");
        var declares = false;
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                try
                {
                    return await context.Effect<string>(
                        "card",
                        EffectClass.Keyed,
                        null,
                        (_, _) => throw new TransientFailure(Log("card")) { RetryAfter = TimeSpan.FromMinutes(1) }
                    );
                }
                catch (EffectFailure failure)
                {
                    if (declares)
                        context.Missing("the card payment", failure);
                    return await ActAsync(context, "invoice");
                }
            }
        );

        (await QuestionAsync(run)).Question.ShouldContain("without calling context.Missing");
        declares = true;

        (await Fleet.OutputAsync(run)).ShouldBe("invoice");
        Acts.ShouldBe(["card", "invoice"]);
    }

    [Fact]
    public async Task A_held_step_outlasts_the_deadlines_and_the_hold_limit_of_its_callers()
    {
        const int LimitMs = 25_000;
        var prompt = "500";
        var started = new TaskCompletionSource<Guid>(TaskCreationOptions.RunContinuationsAsynchronously);
        var inner = Fleet.JobOf(
            async (context, _) =>
            {
                started.TrySetResult(context.RunId);
                return await ActAsync(context, await EchoAsync(context, prompt)) + await NextAsync(context);
            }
        );
        var middle = Fleet.JobOf((context, token) => context.CallAsync<string>("inner", "listener", inner, token));
        var plan = Fleet.PlanOf((context, token) => context.CallAsync<string>("middle", "listener", middle, token));
        var root = await Fleet.Runs.SubmitAsync(
            plan with
            {
                DeadlineMs = LimitMs,
                Locks = ["paused"],
                HoldMs = LimitMs,
            },
            cancellationToken: Token
        );
        var held = await started.Task.WaitAsync(Messages.Listeners.MaxWait, Token);
        await Fleet.WaitsAsync(held);
        prompt = "700";
        await Fleet.SendAsync(held, "");
        var question = await QuestionAsync(held);

        await Fleet.UntilAsync($"run WHERE run_id = @run AND accepted_at < {Fleet.Units.Dialect.NowPlus($"(-{LimitMs})")}", held);
        (await QuestionAsync(held)).Question.ShouldBe(question.Question);
        prompt = "500";

        (await Fleet.OutputAsync(root)).ShouldBe("500");
        Acts.ShouldBe(["500"]);
    }
}
