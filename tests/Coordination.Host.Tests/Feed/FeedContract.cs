using Coordination.Client;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using static Coordination.Host.Tests.Feed.Watching;

namespace Coordination.Host.Tests.Feed;

/// <summary>What a live feed does on both databases.</summary>
public abstract partial class FeedContract(FeedInstallation site)
{
    private protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private protected RunClient Runs => site.Runs;

    [Fact]
    public async Task Text_and_progress_arrive_while_the_step_runs_and_before_its_end()
    {
        var seen = Gate();
        var run = await site.SubmitAsync(async context =>
        {
            context.Publish("Hello");
            await context.ReportProgressAsync(40, "café \\u0041 💶");
            await seen.Task;
            context.Publish(", world");
        });

        var kinds = new HashSet<FeedEventKind>();
        var first = await Runs.ReadAsync(run, until: one => kinds.Add(one.Kind) && kinds.Count == 4);
        seen.SetResult();
        var rest = await Runs.ReadAsync(run, first[^1].Cursor);

        first[..2].Lines().ShouldBe(["Run running", "Step dispatched"]);
        first[2..].Lines().ShouldBe(["Text Hello", "Progress café \\u0041 💶"], ignoreOrder: true);
        rest.Lines().ShouldBe(["Text , world", "Step done", "End completed"]);
        (first[0].Name, first[1].StepId, first.Max(one => one.Percent)).ShouldBe(("writes", "one", 40));
        (await Runs.ReadAsync(run, rest[^1].Cursor)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Readers_that_reconnect_after_every_event_of_a_busy_tree_see_the_same_events_in_the_order_of_their_causes()
    {
        var whole = string.Concat(Enumerable.Range(0, 10).Select(part => $"{part} "));
        var writes = site.Does(async context =>
        {
            foreach (var part in Enumerable.Range(0, 10))
            {
                context.Publish($"{part} ");
                await Task.Delay(15, Cancel);
            }
        });
        var run = await site.SubmitAsync(async context =>
        {
            await Task.WhenAll(
                Enumerable.Range(0, 4).Select(child => context.CallAsync($"child-{child}", Plan.Named("child").Step("a", "writer", writes)))
            );
            context.Publish("summary");
        });

        var readers = await Task.WhenAll(ReconnectingAsync(), ReconnectingAsync(), Runs.ReadAsync(run));

        var events = await Runs.ReadAsync(run);
        readers.ShouldAllBe(seen => seen.SequenceEqual(events));
        events.Select(one => one.Cursor).ShouldBeUnique();
        var children = events.Where(one => one.RunId != run).GroupBy(one => one.RunId).ToList();
        children.Count.ShouldBe(4);
        foreach (var child in children)
        {
            child.TextOf().ShouldBe(whole);
            child.Take(2).Concat(child.TakeLast(2)).Lines().ShouldBe(["Run running", "Step dispatched", "Step done", "Run completed"]);
            var alone = await Runs.ReadAsync(child.Key);
            alone.Lines().ShouldBe([.. child.SkipLast(1).Lines(), "End completed"]);
        }
        events
            .Where(one => one.Status is not ("suspended" or "resumed"))
            .TakeLast(3)
            .Lines()
            .ShouldBe(["Text summary", "Step done", "End completed"]);

        async Task<List<FeedEvent>> ReconnectingAsync()
        {
            List<FeedEvent> seen = [];
            while (seen is not [.., { Kind: FeedEventKind.End }])
                seen.AddRange(await Runs.ReadAsync(run, seen.LastOrDefault()?.Cursor, _ => true));
            return seen;
        }
    }

    [Fact]
    public async Task A_tree_that_nobody_watched_has_no_feed_rows_and_can_be_watched_after_its_end()
    {
        var child = site.Does(_ => Task.CompletedTask);
        var run = await site.SubmitAsync(context => context.CallAsync("child", Plan.Named("child").Step("a", "writer", child)));
        await Runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        (await RowsAsync(run)).ShouldBe(0);
        var events = await Runs.ReadAsync(run);

        events
            .Where(one => one.Status is not ("suspended" or "resumed"))
            .Select(one => $"{(one.RunId == run ? "" : "child ")}{one.Status}")
            .ShouldBe(["running", "dispatched", "child running", "child dispatched", "child done", "child completed", "done", "completed"]);
    }

    [Fact]
    public async Task A_replay_after_a_question_and_a_sleep_sends_nothing_twice()
    {
        var question = $"Send \"this\"?\n{new string('é', 3_000)}";
        var plan = Plan.Named("asks")
            .Step("before", "writer", site.Returns(_ => Task.FromResult("\\u0000 \u007f \"é\"")))
            .Step(
                "one",
                "writer",
                site.Does(async context =>
                {
                    context.Publish("draft");
                    try
                    {
                        context.Ask<bool>("send", question);
                    }
                    catch (InputRequiredException)
                    {
                        context.Publish(" (failed)");
                    }
                    context.Publish(", sent");
                    await context.SleepAsync(TimeSpan.FromMilliseconds(200));
                    context.Publish(", done");
                }),
                after: ["before"]
            );
        var run = await Runs.SubmitAsync(plan, cancellationToken: Cancel);

        var asked = (await Runs.ReadUntilAsync(run, FeedEventKind.Question))[^1];
        await Runs.AnswerAsync(asked.RunId, asked.StepId!, asked.QuestionId!, true, "ana", Cancel);

        (asked.QuestionId, asked.Text).ShouldBe(("send", question));
        var events = await Runs.ReadAsync(run);
        events.TextOf().ShouldBe("draft, sent, done");
        events.ShouldNotContain(one => one.Kind == FeedEventKind.Replaced || one.Kind == FeedEventKind.Gap);
        var blind = await Runs.WatchFeedAsync(run, null, withText: false, Cancel).ToListAsync(Cancel);
        blind.ShouldAllBe(one => one.Text == null && one.Kind != FeedEventKind.Text);
        blind.ShouldContain(one => one.QuestionId == "send");
    }

    [Theory]
    [InlineData("first try", null)]
    [InlineData("first try, and more", "Text , and more")]
    [InlineData("second", "Replaced second")]
    [InlineData("first", "Replaced first")]
    [InlineData("", "Replaced ")]
    public async Task A_retry_sends_only_what_differs(string second, string? expected)
    {
        var run = await site.SubmitAsync(context =>
        {
            context.Publish(context.Attempt == 1 ? "first try" : second);
            return context.Attempt == 1 ? throw new TransientFailure("once") : Task.CompletedTask;
        });

        var events = await Runs.ReadAsync(run);

        events
            .Where(one => one.Kind is not (FeedEventKind.Run or FeedEventKind.Step or FeedEventKind.End))
            .Lines()
            .ShouldBe(["Text first try", .. expected is null ? [] : new[] { expected }]);
        events.TakeLast(2).Lines().ShouldBe(["Step done", "End completed"]);
    }

    [Fact]
    public async Task Of_a_text_that_is_replaced_again_and_again_two_versions_are_kept()
    {
        var run = await site.SubmitAsync(context =>
        {
            context.Publish($"try {context.Attempt}");
            throw new TransientFailure("always");
        });
        await Runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        var events = await Runs.ReadAsync(run);

        events.Where(one => one.Name == "text").Lines().ShouldBe(["Replaced try 2", "Replaced try 3"]);
        events.TakeLast(2).Lines().ShouldBe(["Step failed", "End failed"]);
    }

    [Fact]
    public async Task A_run_that_is_cancelled_keeps_its_text_and_ends_its_watch()
    {
        var run = await site.SubmitAsync(context =>
        {
            context.Publish("half");
            return Gate().Task;
        });
        await Runs.ReadUntilAsync(run, FeedEventKind.Text);

        await Runs.CancelAsync(run, "ana", cancellationToken: Cancel);

        (await Runs.ReadAsync(run))[2..]
            .Where(one => one.Status != "cancelling")
            .Lines()
            .ShouldBe(["Text half", "Step cancelled", "End cancelled"]);
    }

    [Theory]
    [InlineData("new")]
    [InlineData("")]
    public async Task A_worker_that_has_lost_its_claim_appends_nothing_and_its_text_is_replaced(string successor)
    {
        var (lost, finish, executions) = (Gate(), Gate(), 0);
        var run = await site.SubmitAsync(async context =>
        {
            var isFirst = Interlocked.Increment(ref executions) == 1;
            context.Publish(isFirst ? "old" : successor);
            await (isFirst ? lost : finish).Task;
            context.Publish(isFirst ? " zombie" : "");
        });
        await Runs.ReadUntilAsync(run, FeedEventKind.Text);
        var (claim, epoch) = await site.ReadAsync(
            "SELECT id, epoch FROM §step_claim WHERE run_id = @run",
            run,
            row => (row.GetGuid(0), row.GetInt64(1))
        );

        await site.ExecuteAsync(
            $"UPDATE §step_claim SET owner = 'other', epoch = epoch + 1, expires_at = {site.In(TimeSpan.FromHours(1))} WHERE run_id = @run",
            run
        );
        lost.SetResult();
        await Eventually.Until(
            () => site.Get<RunningAttempts>().All.Count == 0,
            TeamInstallation.MaxWait,
            "the first worker to give up",
            Cancel
        );
        await site.ExecuteAsync($"UPDATE §step_claim SET expires_at = {site.In(TimeSpan.Zero)} WHERE run_id = @run", run);
        await Eventually.Until(() => Volatile.Read(ref executions) == 2, TeamInstallation.MaxWait, "the takeover", Cancel);
        await Store.WriteAsync([new FeedWrite(claim, epoch, 99, TextTypes.Text, "text", " late")], Cancel);
        finish.SetResult();

        (await Runs.ReadAsync(run))
            .Where(one => one.StepId is not null && one.Status is null)
            .Lines()
            .ShouldBe(["Text old", $"Replaced {successor}"]);
    }

    [Fact]
    public async Task A_write_that_is_repeated_is_stored_once_and_text_that_was_not_closed_ends_in_a_gap()
    {
        var (started, finish) = (Gate(), Gate());
        var run = await site.SubmitAsync(_ =>
        {
            started.SetResult();
            return finish.Task;
        });
        await started.Task.WaitAsync(TeamInstallation.MaxWait, Cancel);
        var write = await site.ReadAsync(
            "SELECT id, epoch FROM §step_claim WHERE run_id = @run",
            run,
            row => new FeedWrite(row.GetGuid(0), row.GetInt64(1), 1, TextTypes.Text, "text", "once")
        );

        await Store.WriteAsync([write], Cancel);
        await Store.WriteAsync([write], Cancel);
        finish.SetResult();

        (await Runs.ReadAsync(run))[2..].Lines().ShouldBe(["Text once", "Gap dropped", "Step done", "End completed"]);
    }

    [Fact]
    public async Task Text_past_the_limit_is_dropped_with_a_gap_and_the_step_completes()
    {
        var run = await site.SubmitAsync(context =>
        {
            context.Publish("a\0b\ud83d", "odd");
            context.Publish("\udcb6\udcb6", "odd");
            context.Publish(new string('x', 300_000));
            context.Publish("more");
            return Task.CompletedTask;
        });

        var events = await Runs.ReadAsync(run);

        events.TextOf("odd").ShouldBe("a\ufffdb💶\ufffd");
        events.TextOf().ShouldBe(new string('x', 262_144));
        events.TakeLast(3).Lines().ShouldBe(["Gap dropped", "Step done", "End completed"]);
    }

    [Fact]
    public async Task Only_a_reader_that_missed_expired_text_gets_a_gap_and_a_replay_restores_the_text()
    {
        var seen = Gate();
        var run = await site.SubmitAsync(async context =>
        {
            context.Publish("one");
            await seen.Task;
            context.Publish(" two");
            context.Ask<bool>("go", "Go on?");
        });
        var half = (await Runs.ReadUntilAsync(run, FeedEventKind.Text))[^1].Cursor;
        seen.SetResult();
        var all = (await Runs.ReadUntilAsync(run, FeedEventKind.Text, half))[^1].Cursor;
        await Runs.ReadUntilAsync(run, FeedEventKind.Question);

        await site.Get<RunRetention>().SweepAsync(Cancel);
        (await Runs.ReadUntilAsync(run, FeedEventKind.Question)).TextOf().ShouldBe("one two");
        await site.ExecuteAsync($"UPDATE §feed_step SET written_at = {site.In(TimeSpan.FromHours(-25))} WHERE run_id = @run", run);
        await site.Get<RunRetention>().SweepAsync(Cancel);

        (await Runs.ReadUntilAsync(run, FeedEventKind.Question, half))
            .Lines()
            .ShouldBe(["Gap expired", "Step input-wait", "Question Go on?"]);
        await Runs.AnswerAsync(run, "one", "go", true, "ana", Cancel);
        var rest = await Runs.ReadAsync(run, all);
        rest.ShouldNotContain(one => one.Kind == FeedEventKind.Gap);
        rest.First(one => one.Name == "text").Kind.ShouldBe(FeedEventKind.Replaced);
        rest.TextOf().ShouldBe("one two");
    }

    [Fact]
    public async Task Retention_deletes_old_progress_and_the_feed_goes_with_its_run()
    {
        var seen = Gate();
        var run = await site.SubmitAsync(async context =>
        {
            context.Publish("text");
            await context.ReportProgressAsync(1, "begun");
            await seen.Task;
        });
        await Runs.ReadUntilAsync(run, FeedEventKind.Progress);
        seen.SetResult();
        await Runs.ReadAsync(run);
        var longAgo = site.In(TimeSpan.FromDays(-100));

        await site.ExecuteAsync($"UPDATE §feed_event SET at = {longAgo} WHERE run_id = @run", run);
        await site.Get<RunRetention>().SweepAsync(Cancel);
        (await Runs.ReadAsync(run)).ShouldNotContain(one => one.Kind == FeedEventKind.Progress);
        await site.ExecuteAsync($"UPDATE §run SET accepted_at = {longAgo}, ended_at = {longAgo} WHERE run_id = @run", run);
        await site.Get<RunRetention>().SweepAsync(Cancel);

        (await RowsAsync(run)).ShouldBe(0);
    }

    [Fact]
    public async Task A_ballot_that_people_must_decide_shows_as_a_question_with_its_id()
    {
        var decision = new DecisionPlan
        {
            Policy = "refund",
            Question = "Pay it back?",
            Allow = "refund",
            Others = ["review", "refuse"],
        };
        var run = await Runs.SubmitAsync(
            Plan.Named("pays").Step("pay", "writer", site.Does(_ => Task.CompletedTask), decision: decision),
            cancellationToken: Cancel
        );

        var asked = (await Runs.ReadUntilAsync(run, FeedEventKind.Question))[^1];
        await site.Get<BallotClient>().AnswerAsync(asked.BallotId!.Value, "refund", "ana", cancellationToken: Cancel);

        (await Runs.ReadAsync(run))
            .Lines()
            .ShouldBe(["Run running", "Step ballot-wait", "Question Pay it back?", "Step dispatched", "Step done", "End completed"]);
    }

    [Fact]
    public async Task A_rejected_run_ends_at_once_and_a_submission_that_joined_shows_the_run_that_it_joined()
    {
        var finish = Gate();
        var rejected = await Runs.SubmitAsync(
            Plan.Named("long").Step("a", "writer").Step("b", "writer").Step("c", "writer"),
            cancellationToken: Cancel
        );
        var (plan, options) = (
            Plan.Named("joins").Step("one", "writer", site.Does(_ => finish.Task)),
            new SubmitOptions { BusinessScope = "order-1" }
        );
        var first = await Runs.SubmitAsync(plan, options, Cancel);
        await Runs.ReadUntilAsync(first, FeedEventKind.Step);
        var second = await Runs.SubmitAsync(plan, options, Cancel);

        var begun = await Runs.ReadUntilAsync(second, FeedEventKind.Step);
        finish.SetResult();

        second.ShouldNotBe(first);
        (await Runs.ReadAsync(second, begun[^1].Cursor))
            .Select(one => (one.Kind, one.RunId))
            .ShouldBe([(FeedEventKind.Step, first), (FeedEventKind.End, first)]);
        (await Runs.ReadAsync(rejected)).Lines().ShouldBe(["End rejected"]);
    }

    [Fact]
    public async Task A_cursor_that_is_malformed_of_another_run_or_ahead_of_the_feed_is_refused()
    {
        var (run, other) = (await site.SubmitAsync(_ => Task.CompletedTask), await site.SubmitAsync(_ => Task.CompletedTask));
        var (own, foreign) = (await Runs.ReadAsync(run), await Runs.ReadAsync(other));

        foreach (
            var cursor in new[]
            {
                "z",
                "nonsense",
                foreign[0].Cursor,
                own[0].Cursor + "000",
                own[0].Cursor[..^1] + "-1",
                own[0].Cursor[..^1],
            }
        )
        {
            await Should.ThrowAsync<FormatException>(() => Runs.ReadAsync(run, cursor));
            (await Runs.CheckFeedAsync(run, cursor, Cancel)).ShouldBe(FeedCheck.BadCursor);
        }
        (await Runs.CheckFeedAsync(run, own[0].Cursor, Cancel)).ShouldBe(FeedCheck.Open);
        (await Runs.CheckFeedAsync(run, own[^1].Cursor, Cancel)).ShouldBe(FeedCheck.Ended);
    }

    [Fact]
    public async Task The_watch_of_an_unknown_run_ends()
    {
        var runs = new RunClient(site.Get<IUnitOfWorkFactory>(), site.Get<EnvelopeFactory>(), new FastTime());

        (await Should.ThrowAsync<TimeoutException>(() => runs.ReadAsync(Guid.NewGuid()))).Message.ShouldContain("is not known");
        (await runs.CheckFeedAsync(Guid.NewGuid(), null, Cancel)).ShouldBe(FeedCheck.UnknownRun);
    }

    [Fact]
    public async Task A_reader_that_stops_reading_holds_up_neither_the_agent_nor_other_readers()
    {
        var run = await site.SubmitAsync(context =>
        {
            foreach (var name in Enumerable.Range(0, 4))
                context.Publish(new string('x', 200_000), $"{name}");
            return Task.CompletedTask;
        });
        await using var stuck = Runs.WatchAsync(run, cancellationToken: Cancel).GetAsyncEnumerator(Cancel);
        await stuck.MoveNextAsync();

        (await Runs.ReadAsync(run)).Sum(one => one.Text?.Length).ShouldBe(800_000);

        var page = (await Store.ReadAsync([new FeedRequest(run, 0)], Cancel))[0]!;
        page.Rows.Sum(row => row.Event.Text?.Length ?? 0).ShouldBeLessThan(2 * 262_144);
    }

    private protected FeedStore Store => FeedStore.Of(site.Get<IUnitOfWorkFactory>());

    private Task<long> RowsAsync(Guid run) =>
        site.ReadAsync(
            "SELECT count(*) FROM (SELECT run_id FROM §feed_event UNION ALL SELECT run_id FROM §feed_run UNION ALL SELECT run_id FROM §feed_step) feed WHERE run_id = @run",
            run,
            row => row.GetInt64(0)
        );

    /// <summary>A clock on which durations pass a thousand times faster, and whose timers fire at once.</summary>
    private sealed class FastTime : TimeProvider
    {
        public override long TimestampFrequency => base.TimestampFrequency / 1_000;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(1), period);
    }
}

public sealed class A_feed_in_one_process(FeedInstallation.Embedded site) : FeedContract(site), IClassFixture<FeedInstallation.Embedded>;
