using Coordination.Persistence;
using Coordination.Workers;
using static Coordination.EndToEnd.Tests.Messages.Listeners;

namespace Coordination.EndToEnd.Tests.Messages;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class Messages_in_a_file() : MessageContract(onServers: false);

[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class Messages_on_servers() : MessageContract(onServers: true);

public abstract class MessageContract(bool onServers)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Are_stored_before_the_run_starts_deduplicated_and_refused_with_the_cause()
    {
        await using var fleet = await CreateAsync(onServers, start: false);
        var unknown = RefusalAsync(fleet.SendAsync(Guid.NewGuid(), "lost"));
        var run = await fleet.SubmitAsync(ListenAsync);
        // This client has not submitted the run, and finds the submission in the outbox.
        var other = new RunClient(fleet.Units, fleet.Get<EnvelopeFactory>(), TimeProvider.System);
        (await other.SendAsync(run, "chat", "early ü", "1", Token)).IsRepeat.ShouldBeFalse();
        (await fleet.SendAsync(run, "early ü", "1")).ShouldBe(new MessageReceipt { Id = "1", IsRepeat = true });
        await fleet.SendAsync(run, new { no = "text" }, "misfit");
        await fleet.SendAsync(run, "not \e for this agent", "unread", name: "other");
        await fleet.StartAsync();
        await fleet.WaitsAsync(run);

        (await RefusalAsync(fleet.SendAsync(run, "changed", "1"))).ShouldBe(MessageRefusal.IdConflict);
        (await RefusalAsync(fleet.SendAsync(run, new string('ä', 32_768)))).ShouldBe(MessageRefusal.TooLarge);
        await fleet.ChangeAsync("run_message SET bytes = 6000000", run);
        (await RefusalAsync(fleet.SendAsync(run, "too much"))).ShouldBe(MessageRefusal.TooMany);
        await fleet.ChangeAsync("run_message SET bytes = 1", run);
        await Should.ThrowAsync<ArgumentException>(fleet.SendAsync(run, 1, name: "No Name"));
        await fleet.SendAsync(run, "late");
        await fleet.SendAsync(run, "end");

        (await fleet.OutputAsync(run)).ShouldBe("early ü,late");
        (await fleet.SendAsync(run, "early ü", "1")).ReadAt.ShouldNotBeNull();
        (await fleet.SendAsync(run, new { no = "text" }, "misfit")).Problem.ShouldNotBeNull().ShouldStartWith("payload");
        (await fleet.SendAsync(run, "not \e for this agent", "unread", name: "other")).ReadAt.ShouldBeNull();
        (await RefusalAsync(fleet.SendAsync(run, "after the end"))).ShouldBe(MessageRefusal.RunEnded);
        (await unknown).ShouldBe(MessageRefusal.UnknownRun);
    }

    [Fact]
    public async Task Are_limited_to_ten_thousand_follow_a_join_and_go_with_their_run()
    {
        await using var fleet = await CreateAsync(onServers);
        var (plan, scope) = (fleet.PlanOf(ListenAsync), new SubmitOptions { BusinessScope = "one" });
        var run = await fleet.Runs.SubmitAsync(plan, scope, Token);
        await fleet.WaitsAsync(run);
        var joined = await fleet.Runs.SubmitAsync(plan, scope, Token);
        await fleet.UntilAsync("run_join WHERE run_id = @run", joined);
        await fleet.SendAsync(joined, "joined");
        await fleet.Units.ExecuteAsync(
            new Statement(
                $"""
                INSERT INTO {fleet.Units.Dialect.Table("run_message")} (run_id, id, name, bytes, sent_at, early, payload)
                WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 9998)
                SELECT @run, 'n' || i, 'other', 1, {fleet.Units.Dialect.Now}, FALSE, '1' FROM n
                """,
                ("run", run, ColumnKind.Uuid)
            ),
            Token
        );
        await fleet.SendAsync(run, "the last one");
        (await RefusalAsync(fleet.SendAsync(run, "one more"))).ShouldBe(MessageRefusal.TooMany);
        await fleet.UntilAsync("run_message WHERE run_id = @run AND read_by = 'one' AND payload LIKE '%joined%'", run);
        await fleet.Runs.CancelAsync(run, "ana", cancellationToken: Token);
        await fleet.Runs.WaitAsync(run, MaxWait, Token);

        // One run is old, and an early message's run has never come.
        var longAgo = fleet.Units.Dialect.NowPlus("-40000000000");
        await fleet.ChangeAsync($"run SET accepted_at = {longAgo}, ended_at = {longAgo}", run);
        var lost = Guid.NewGuid();
        await using (var work = fleet.Units.Create())
        {
            await MessageStore.Of(work.Dialect).SendAsync(work, new NewMessage(lost, "1", "chat", "1"), early: true, Token);
            await work.CommitAsync(Token);
        }
        await fleet.ChangeAsync($"run_message SET sent_at = {longAgo}", lost);
        await fleet.Get<Sagas.Runs.RunRetention>().SweepAsync(Token);
        (await fleet.CountAsync("run_message", run)).ShouldBe(0);
    }

    [Fact]
    public async Task Are_each_read_once_and_in_order_by_competing_steps_and_branches()
    {
        const int Messages = 200;
        await using var fleet = await CreateAsync(onServers);
        var job = fleet.JobOf(
            async (context, token) => string.Join('|', await Task.WhenAll(ListenAsync(context, token), ListenAsync(context, token)))
        );
        var run = await fleet.Runs.SubmitAsync(
            Plan.Named("competing").Step("a", "listener", job).Step("b", "listener", job),
            cancellationToken: Token
        );

        for (var number = 0; number < Messages; number++)
        {
            await fleet.SendAsync(run, $"{number:000}");
            if (number == Messages / 2)
                await fleet.UntilAsync("coord_v1_waits WHERE run_id = @run AND reason = 'message' AND step_id = 'a'", run);
        }
        foreach (var _ in Enumerable.Range(0, 4))
            await fleet.SendAsync(run, "end");

        var branches = (await fleet.OutputAsync(run))
            .Split('|')
            .Select(one => one.Split(',', StringSplitOptions.RemoveEmptyEntries))
            .ToList();
        branches
            .SelectMany(heard => heard)
            .Order(StringComparer.Ordinal)
            .ShouldBe(Enumerable.Range(0, Messages).Select(number => $"{number:000}"));
        branches.ShouldAllBe(heard => heard.SequenceEqual(heard.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task Are_replayed_with_empty_checks_and_timeouts_in_a_retry_and_a_wait_can_be_cancelled()
    {
        await using var fleet = await CreateAsync(onServers);
        var waiting = await fleet.SubmitAsync(ListenAsync);
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                var none = await context.TryReceiveAsync<string>("chat", token);
                var timedOut = await context.ReceiveAsync<string>("chat", TimeSpan.FromSeconds(1.2), token);
                // A replay must not send these again, and the calls above must not see them.
                await fleet.Runs.SendAsync(context.RunId, "chat", "first", cancellationToken: token);
                await fleet.Runs.SendAsync(context.RunId, "chat", "second", cancellationToken: token);
                var first = await context.TryReceiveAsync<string>("chat", token);
                if (context.Attempt == 1)
                    throw new TransientFailure("Once more.");
                return $"{none?.Payload},{timedOut?.Payload},{first?.Payload},{(await context.TryReceiveAsync<string>("chat", token))?.Payload}";
            }
        );
        await fleet.WaitsAsync(waiting);
        await fleet.Runs.CancelAsync(waiting, "ana", cancellationToken: Token);

        (await fleet.OutputAsync(run)).ShouldBe(",,first,second");
        (await fleet.CountAsync("run_message WHERE run_id = @run", run)).ShouldBe(2);
        (await fleet.Runs.WaitAsync(waiting, MaxWait, Token)).Status.ShouldBe("cancelled");
    }

    [Fact]
    public async Task Reach_the_root_from_a_grandchild_and_a_child_from_outside()
    {
        await using var fleet = await CreateAsync(onServers);
        var started = new TaskCompletionSource<Guid>(TaskCreationOptions.RunContinuationsAsynchronously);
        var grandchild = fleet.JobOf(
            async (context, token) =>
            {
                started.TrySetResult(context.RunId);
                var heard = (await context.ReceiveAsync<string>("note", Long, token))!.Payload;
                return (await fleet.Runs.SendAsync(context.RootRunId, "chat", heard, cancellationToken: token)).Id;
            }
        );
        var child = fleet.JobOf((context, token) => context.CallAsync<string>("below", "listener", grandchild, token));
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                var (below, message) = (
                    context.CallAsync<string>("below", "listener", child, token),
                    context.ReceiveAsync<string>("chat", Long, token)
                );
                await Task.WhenAll(below, message);
                return $"{(await message)!.Payload} {context.RootRunId == context.RunId}";
            }
        );

        var (runs, runId, cancellationToken) = (fleet.Runs, await started.Task.WaitAsync(MaxWait, Token), Token);
        await runs.SendAsync(runId, "note", "Use euros", id: "currency", cancellationToken);

        (await fleet.OutputAsync(run)).ShouldBe("Use euros True");
    }

    private static async Task<MessageRefusal> RefusalAsync(Task sending) => (await Should.ThrowAsync<RunMessageException>(sending)).Cause;
}
