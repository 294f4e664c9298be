using System.Collections.Concurrent;
using Coordination.EndToEnd.Tests.Trees;
using Coordination.Persistence;
using Coordination.Testing;
using static Coordination.EndToEnd.Tests.Messages.Listeners;

namespace Coordination.EndToEnd.Tests.Messages;

/// <summary>A lost wake-up would leave a step suspended until the host's next sweep.</summary>
[Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("tier", "wide")]
public sealed class A_message_that_races
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Wakes_the_step_in_every_round()
    {
        await using var fleet = await CreateAsync(onServers: true);

        await Parallel.ForAsync(
            0,
            150,
            new ParallelOptions { MaxDegreeOfParallelism = 12, CancellationToken = Token },
            async (round, _) =>
            {
                var (run, begun) = await BeginAsync(fleet, Task.CompletedTask);
                await begun;
                // The delay spreads the sends from the first check to the suspension. The result does not depend on it.
                await Task.Delay(round % 40, Token);
                await fleet.SendAsync(run, $"{round}");
                (await fleet.OutputAsync(run)).ShouldBe($"{round}");
            }
        );
    }

    [Fact]
    public async Task Is_read_although_its_sender_saw_no_waiting_step_and_commits_late()
    {
        await using var fleet = await CreateAsync(onServers: true);
        await using var held = await HeldCommits.OfAsync(fleet.Units, "run_message", "NEW.read_at IS NULL");
        var proceed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (run, begun) = await BeginAsync(fleet, proceed.Task);
        await begun;
        var sending = fleet.SendAsync(run, "late");
        await held.ArrivesAsync();

        proceed.SetResult();
        var blocked = new Statement(
            "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory' AND query LIKE '%message_next%'"
        );
        await Eventually.Until(
            async () =>
                (await fleet.Units.QueryAsync(blocked, _ => 1, Token)).Count
                    + await fleet.CountAsync("coord_v1_waits WHERE reason = 'message'", run)
                > 0,
            MaxWait,
            "the step to check",
            Token
        );
        await held.LetGoAsync();

        await sending;
        (await fleet.OutputAsync(run)).ShouldBe("late");
    }

    [Fact]
    public async Task Is_not_taken_by_a_worker_that_has_lost_its_claim()
    {
        await using var fleet = await CreateAsync(onServers: true);
        var (executions, seen) = (0, new ConcurrentQueue<string>());
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                var execution = Interlocked.Increment(ref executions);
                if (execution == 1)
                {
                    await fleet.Runs.SendAsync(context.RunId, "chat", "once", "1", token);
                    await fleet.ChangeAsync(
                        "step_claim SET epoch = epoch + 1, owner = NULL, expires_at = clock_timestamp() + interval '1 hour'",
                        context.RunId
                    );
                }
                try
                {
                    seen.Enqueue($"{execution} {(await context.TryReceiveAsync<string>("chat", token))?.Payload}");
                }
                catch (OperationCanceledException)
                {
                    await fleet.ChangeAsync("step_claim SET expires_at = clock_timestamp()", context.RunId);
                }
                return "";
            }
        );

        await fleet.OutputAsync(run);

        seen.ShouldBe(["2 once"]);
    }

    [Fact]
    public async Task Does_not_time_out_a_step_whose_messages_come_faster_than_it_handles_them()
    {
        await using var fleet = await CreateAsync(onServers: true, start: false);
        var executions = 0;
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                var isFirst = Interlocked.Increment(ref executions) == 1;
                while (await context.ReceiveAsync<string>("chat", Long, token) is { Payload: not "end" } message)
                {
                    // The first message takes more than half of the step's timeout.
                    await Task.Delay(isFirst && message.Payload == "slow" ? 3_100 : 0, token);
                }
                return "";
            },
            timeout: TimeSpan.FromSeconds(6)
        );
        foreach (var payload in (string[])["slow", "quick", "end"])
            await fleet.SendAsync(run, payload);

        await fleet.StartAsync();

        await fleet.OutputAsync(run);
        executions.ShouldBeGreaterThan(1);
    }

    private static async Task<(Guid Run, Task Begun)> BeginAsync(Listeners fleet, Task proceed)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                begun.TrySetResult();
                await proceed.WaitAsync(token);
                return (await context.ReceiveAsync<string>("chat", Long, token))!.Payload;
            }
        );
        return (run, begun.Task.WaitAsync(MaxWait, Token));
    }
}
