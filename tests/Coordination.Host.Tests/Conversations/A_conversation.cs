using Coordination.Client;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Query = Coordination.Persistence.Sql;

namespace Coordination.Host.Tests.Conversations;

public abstract class A_conversation(ScribeApplication app)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly string key = $"customer '{Guid.NewGuid()}' ü";

    private static CancellationToken Token => TestContext.Current.CancellationToken;
    private RunClient Runs => app.Resolve<RunClient>();
    private IUnitOfWorkFactory Units => app.Resolve<IUnitOfWorkFactory>();
    private AgentConversation<Scribe.Line, string> Chat => Runs.Conversation(Scribe.Contract, key);

    [Fact]
    public async Task Answers_concurrent_and_repeated_messages_once_and_in_order_although_they_share_a_lock()
    {
        var sent = await Task.WhenAll(Enumerable.Range(0, 24).Select(i => SendAsync($"m{i / 2}", plan => plan.Locks("desk"))));
        await Task.WhenAll(sent.Select(ReplyAsync));

        var turns = await TurnsAsync();
        turns.Select(turn => turn.Number).ShouldBe(Enumerable.Range(1, 12));
        turns.Select(turn => turn.RunId).ShouldBe(sent.Select(run => run.RunId).Distinct(), ignoreOrder: true);
        foreach (var turn in turns)
            turn.Reply.ShouldBe($"{turn.Number}:{string.Join(',', turns.Take(turn.Number).Select(one => one.Input.Text))}");
        (await Chat.GetTurnsAsync(null, 2, Token)).Select(turn => turn.Number).ShouldBe([11, 12]);
        (await Chat.GetTurnsAsync(11, 2, Token)).Select(turn => turn.Number).ShouldBe([9, 10]);
    }

    [Fact]
    public async Task Is_unchanged_by_turns_that_neither_act_nor_complete()
    {
        await SendAsync("a");
        var waiting = await SendAsync("wait");
        var queued = await SendAsync("cancelled");
        await SendAsync("fail");
        await SendAsync("wait", plan => plan.Within(TimeSpan.FromMilliseconds(100)), id: "expired");
        await Runs.Conversation(Scribe.Contract, key, plan: plan => plan.UndoneBy("scribe"))
            .SendAsync(new("rejected"), "rejected", null, Token);
        var last = await SendAsync("b");
        await Runs.CancelAsync(queued, "ana", cancellationToken: Token);
        await Runs.WaitAsync(queued.RunId, MaxWait, Token);
        (await TurnsAsync())[3].Status.ShouldBe(TurnStatus.Queued);
        await Runs.CancelAsync(waiting, "ana", cancellationToken: Token);

        (await ReplyAsync(last)).ShouldBe("2:a,b");
        (await StatusesAsync()).ShouldBe("Completed Cancelled Cancelled Failed Expired Rejected Completed");
    }

    [Fact]
    public async Task Counts_a_deadline_from_the_start_of_its_turn_and_ignores_the_changes_of_another_attempt()
    {
        var waiting = await SendAsync("wait");
        var queued = await SendAsync("read", plan => plan.Within(TimeSpan.FromHours(1)));
        var last = await SendAsync("a");
        await AdmittedAsync();
        (await DeadlineAsync() - TimeProvider.System.GetUtcNow()).ShouldBeGreaterThan(TimeSpan.FromDays(30));
        await ExecuteAsync(
            $"UPDATE coordination.conversation_turn SET attempt = 7, added = '[7]', state = '7' WHERE run_id = {queued.RunId}"
        );
        await Runs.SendAsync(waiting, "go", "", null, Token);

        (await ReplyAsync(last)).ShouldBe("1:a");
        (await DeadlineAsync()).ShouldBe((await TurnsAsync())[0].EndedAt!.Value.AddHours(1), MaxWait);

        async Task<DateTimeOffset> DeadlineAsync() =>
            (
                await Units.QueryAsync(
                    $"SELECT deadline_at FROM coordination.run WHERE run_id = {queued.RunId}",
                    row => row.Time("deadline_at"),
                    Token
                )
            )[0];
    }

    [Fact]
    public async Task Keeps_a_large_turn_and_its_id_after_the_run_was_deleted()
    {
        var text = new string('x', 300_000);
        var run = await SendAsync(text, id: "1");
        await ReplyAsync(run);
        await ExecuteAsync($"DELETE FROM coordination.run WHERE run_id = {run.RunId}");
        await ExecuteAsync($"DELETE FROM coordination.stored_body WHERE run_id = {run.RunId}");

        (await SendAsync(text, id: "1")).ShouldBe(run);
        (await Should.ThrowAsync<ConversationException>(() => SendAsync("other", id: "1"))).Cause.ShouldBe(ConversationRefusal.IdConflict);
        (await TurnsAsync()).ShouldHaveSingleItem().Reply.ShouldBe($"1:{text}");
    }

    [Fact]
    public async Task Drops_the_history_that_a_summary_replaces()
    {
        var (first, summary, last) = (await SendAsync("a"), await SendAsync("summary"), await SendAsync("b"));

        (await ReplyAsync(last)).ShouldBe("3:summary,b");
        (await TextsAsync($"SELECT added AS text FROM coordination.conversation_turn WHERE run_id = {first.RunId}")).ShouldBe([null]);
        await using var work = Units.Create();
        (await ConversationStore.BeforeAsync(work, summary, Token)).ShouldBeNull();
        (await ConversationStore.BeforeAsync(work, last, Token))!.Parts.ShouldHaveSingleItem().ShouldContain("summary");
    }

    [Fact]
    public async Task Passes_its_labels_to_later_turns_and_refuses_what_exceeds_a_limit()
    {
        await Chat.SendAsync(
            new("a"),
            "a",
            new() { Labels = [.. Enumerable.Range(1, 7).Select(i => KeyValuePair.Create("n", $"{i}"))] },
            Token
        );
        var second = await SendAsync("b");
        await ReplyAsync(second);
        (await TextsAsync($"SELECT label AS text FROM coordination.run_label WHERE run_id = {second.RunId}")).Count.ShouldBe(8);

        var labels = await Should.ThrowAsync<ConversationException>(() =>
            Chat.SendAsync(new("c"), "c", new() { Labels = [new("n", "8")] }, Token)
        );
        labels.Cause.ShouldBe(ConversationRefusal.TooManyLabels);
        foreach (var invalid in (string[])[" ", "a\0", "\ud800", new('k', 201)])
        {
            Should.Throw<ArgumentException>(() => Runs.Conversation(Scribe.Contract, invalid));
            await Should.ThrowAsync<ArgumentException>(() => SendAsync("c", id: invalid));
        }
        SubmitOptions[] unfit =
        [
            new() { RunId = second },
            new() { StartAt = DateTimeOffset.UnixEpoch },
            new() { Labels = [new("conversation", "1")] },
        ];
        foreach (var options in unfit)
            await Should.ThrowAsync<ArgumentException>(() => Chat.SendAsync(new("c"), "c", options, Token));
        (await Should.ThrowAsync<ArgumentException>(() => SendAsync(new('x', 1 << 20), id: "c"))).Message.ShouldContain("1,048,576");
        for (var i = 0; i < 100; i++)
            await StoreWithoutSubmissionAsync();
        (await Should.ThrowAsync<ConversationException>(() => SendAsync("c"))).Cause.ShouldBe(ConversationRefusal.Backlog);
        (await SendAsync("b")).ShouldBe(second);
        (await TurnsAsync())[^1].Number.ShouldBe(102);
    }

    [Fact]
    public async Task Cancels_its_open_turns_when_it_is_deleted_and_starts_anew()
    {
        await ReplyAsync(await SendAsync("a"));
        Guid[] open = [await SendAsync("wait"), await SendAsync("b")];
        await AdmittedAsync();

        (await Chat.DeleteAsync(Token), await Chat.DeleteAsync(Token)).ShouldBe((true, false));

        (await Runs.WaitAsync(open[1], MaxWait, Token)).Status.ShouldBe("cancelled");
        // A worker that loads the history before the cancellation arrives fails the turn.
        (await Runs.WaitAsync(open[0], MaxWait, Token)).Status.ShouldBeOneOf("cancelled", "failed");
        (await TextsAsync($"SELECT input AS text FROM coordination.conversation_turn WHERE run_id {open:in}")).ShouldBeEmpty();
        (await ReplyAsync(await SendAsync("c", id: "b"))).ShouldBe("1:c");
    }

    [Fact]
    public async Task Continues_after_a_discarded_or_lost_submission_and_a_lost_wake_up()
    {
        var (discarded, lost, unwoken) = (
            await StoreWithoutSubmissionAsync(),
            await StoreWithoutSubmissionAsync(),
            await StoreWithoutSubmissionAsync()
        );
        var last = await SendAsync("a");
        await Eventually.Until(async () => await Runs.GetAsync(last, Token) is not null, MaxWait, "the run", Token);
        await ExecuteAsync(
            $"""
            INSERT INTO coordination.dead_letter (direction, endpoint, reason, detail, parked_at, attempts, message_id, group_id,
              message_type, destination, content_type, body, mandatory, state)
            VALUES ('in', 'runs', '', '', {Query.Now}, 1, {discarded}, {discarded}, 'run.submit.v1', '', '', {new byte[
                1
            ]}, TRUE, 'discarded')
            """
        );
        await ExecuteAsync($"UPDATE coordination.conversation_turn SET sent_at = {DateTimeOffset.UnixEpoch} WHERE run_id = {lost}");
        await SweepAsync();
        (await StatusesAsync()).ShouldBe("Rejected Expired Running Queued");
        (await Runs.WaitAsync(lost, MaxWait, Token)).Status.ShouldBe(RunInfo.Expired);

        await using (var work = Units.Create())
        {
            await ConversationTurns.EndAsync(
                work,
                (await ConversationTurns.LockAsync(work, unwoken, Token))!,
                new(TurnStatus.Failed),
                Token
            );
            await work.CommitAsync(Token);
        }
        await SweepAsync();

        (await ReplyAsync(last)).ShouldBe("1:a");
    }

    [Fact]
    public async Task Answers_a_message_whose_submission_was_lost_when_a_host_or_the_sender_repeats_it()
    {
        var (byHost, bySender) = (await StoreWithoutSubmissionAsync("a"), await StoreWithoutSubmissionAsync("b"));
        await ExecuteAsync($"UPDATE coordination.conversation_turn SET sent_at = {TimeSpan.FromHours(-1):fromNow} WHERE run_id = {byHost}");

        await SweepAsync();
        (await ReplyAsync(new(byHost))).ShouldBe("1:a");

        (await SendAsync("b")).RunId.ShouldBe(bySender);
        (await ReplyAsync(new(bySender))).ShouldBe("2:a,b");
    }

    [Fact]
    public async Task Cancels_a_turn_whose_submission_was_lost_and_does_not_run_it_when_it_arrives()
    {
        var lost = await StoreWithoutSubmissionAsync("a");
        var next = await SendAsync("b");

        await Runs.CancelAsync(lost, "ana", cancellationToken: Token);

        (await ReplyAsync(next)).ShouldBe("1:b");
        (await StatusesAsync()).ShouldBe("Cancelled Completed");
        (await SendAsync("a")).RunId.ShouldBe(lost);
        (await Runs.WaitAsync(lost, MaxWait, Token)).Status.ShouldBe(RunInfo.Cancelled);
    }

    [Fact]
    public async Task Tells_the_sender_of_a_lost_submission_that_it_was_deleted()
    {
        var lost = await StoreWithoutSubmissionAsync();

        await Chat.DeleteAsync(Token);

        (await Should.ThrowAsync<RunFailure>(() => ReplyAsync(new(lost)))).Message.ShouldContain("deleted");
    }

    [Fact]
    public async Task Adopts_a_turn_whose_run_an_older_host_has_completed()
    {
        var first = await SendAsync("a");
        await ReplyAsync(first);
        await ExecuteAsync($"UPDATE coordination.conversation SET settled_turn = 0, state = NULL WHERE key = {key}");
        await ExecuteAsync(
            $"UPDATE coordination.conversation_turn SET status = 'open', ended_at = NULL, reply = NULL, state = '1' WHERE run_id = {first.RunId}"
        );
        var second = await SendAsync("b");

        await SweepAsync();

        (await ReplyAsync(second)).ShouldBe("2:a,b");
        (await TurnsAsync())[0].Reply.ShouldBe("1:a");
    }

    [Fact]
    public async Task Refuses_both_kinds_of_rerun()
    {
        Guid failed = await SendAsync("fail");
        await Runs.WaitAsync(failed, MaxWait, Token);

        (await Runs.WaitAsync(await Runs.RunAgainAsync(failed, "scribe", null, Token), MaxWait, Token)).Status.ShouldBe("rejected");
        await using var work = Units.Create();
        (await Should.ThrowAsync<ArgumentException>(() => Runs.SubmitAgainAsync(work, failed, "ana", Token))).Message.ShouldContain(
            "is a turn"
        );
    }

    [Fact]
    public async Task Gets_the_message_of_a_replayed_step_once_and_not_as_a_child_run()
    {
        var sender = await Runs.SubmitAsync(new AgentContract<Scribe.Line, Guid>("conversation"), new(key), cancellationToken: Token);
        await Eventually.Until(async () => await Runs.GetQuestionsAsync(sender, Token) is [_], MaxWait, "the question", Token);
        var turn = (await TurnsAsync()).ShouldHaveSingleItem().RunId;
        await ReplyAsync(new(turn));
        await Chat.DeleteAsync(Token);
        await Runs.AnswerAsync(sender, "conversation", "go", true, "ana", Token);

        (await Runs.WaitAsync(sender, MaxWait, Token)).Value.ShouldBe(turn);
        (await TurnsAsync()).ShouldBeEmpty();
        (await TextsAsync($"SELECT parent_step_id AS text FROM coordination.run WHERE run_id = {turn}")).ShouldBe([null]);
    }

    private Task<RunHandle<string>> SendAsync(string text, Action<PlanBuilder>? plan = null, string? id = null) =>
        Runs.Conversation(Scribe.Contract, key, plan: plan).SendAsync(new(text), id ?? text, null, Token);

    private async Task<string> ReplyAsync(RunHandle<string> turn) => (await Runs.WaitAsync(turn, MaxWait, Token)).Value;

    private Task<IReadOnlyList<ConversationTurn<Scribe.Line, string>>> TurnsAsync() => Chat.GetTurnsAsync(cancellationToken: Token);

    private async Task<string> StatusesAsync() => string.Join(' ', (await TurnsAsync()).Select(turn => turn.Status));

    private Task<int> ExecuteAsync(Query command) => Units.ExecuteAsync(command, Token);

    private Task<IReadOnlyList<string?>> TextsAsync(Query query) => Units.QueryAsync(query, row => row.TextOrNull("text"), Token);

    private Task SweepAsync() => app.Resolve<WaitSweep>().SweepAsync(Token);

    private async Task AdmittedAsync()
    {
        foreach (var turn in await TurnsAsync())
            await Eventually.Until(async () => await Runs.GetAsync(turn.RunId, Token) is not null, MaxWait, "the run", Token);
    }

    private Task<Guid> StoreWithoutSubmissionAsync(string? text = null) => Scribe.LoseAsync(Units, key, text ?? $"{Guid.NewGuid()}", Token);
}

public sealed class A_conversation_on_SQLite(ScribeApplication.Embedded app)
    : A_conversation(app),
        IClassFixture<ScribeApplication.Embedded>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_conversation_on_servers(ScribeApplication.OnServers app)
    : A_conversation(app),
        IClassFixture<ScribeApplication.OnServers>;
