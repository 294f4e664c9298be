using Coordination.Client;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Host.Tests.Conversations;

/// <summary>A message that interrupts, may be refused, or names a budget for its conversation.</summary>
public abstract class A_message_with_options(ScribeApplication app)
{
    private const string Interrupted = "assistant: [This turn was interrupted by a later message before its reply.]";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly string customer = $"{Guid.NewGuid()}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;
    private RunClient Runs => app.Resolve<RunClient>();
    private IUnitOfWorkFactory Units => app.Resolve<IUnitOfWorkFactory>();
    private BudgetClient Budgets => app.Resolve<BudgetClient>();
    private AgentConversation<Teller.Request, string> Chat => Runs.Conversation(Teller.Contract, customer);

    [Fact]
    public async Task Interrupts_all_open_turns_whose_words_and_acts_stay()
    {
        var asking = await AskingAsync("note pay ask");
        await SendAsync("pay 4111");

        var history = await ReplyAsync(await SendAsync("include read", WhenBusy.Interrupt));

        history
            .Split('\n')
            .ShouldBe([
                "user: Please refund 900.",
                "call: refund cents=900",
                "result: The call was made.",
                """assistant: [This turn was interrupted by a later message before its reply. These calls were not reversed: refund {"cents":900} (done).]""",
                "user: pay ****",
                Interrupted,
            ]);
        (await ReplyAsync(await SendAsync("read"))).ShouldBe(history);
        (await StatusesAsync()).ShouldBe("Cancelled Cancelled Completed Completed");
        (await Runs.GetQuestionsAsync(asking, Token)).ShouldBeEmpty();
        app.Resolve<Teller.Bank>().PaymentsTo(customer).ShouldBe(1);
        var end = await Chat.WatchAsync(null, Token).FirstAsync(happened => happened.Name == "end", Token);
        (end.Turn, end.Status).ShouldBe((1, "cancelled"));
    }

    [Theory]
    [InlineData("note ask")]
    [InlineData("note block")]
    public async Task Leaves_the_words_that_the_agent_has_added_before_any_act(string words)
    {
        if (words == "note ask")
        {
            await AskingAsync(words);
        }
        else
        {
            await SendAsync(words);
            await app.Resolve<Teller.Bank>().Blocked(customer).Task.WaitAsync(MaxWait, Token);
        }

        (await ReplyAsync(await SendAsync("read", WhenBusy.Interrupt))).ShouldBe($"user: Please refund 900.\n{Interrupted}");
    }

    [Fact]
    public async Task Shows_no_model_an_input_that_the_agent_has_not_added()
    {
        await AskingAsync("ask 4111");

        (await ReplyAsync(await SendAsync("read", WhenBusy.Interrupt))).ShouldBe($"user: {ActMessages.Withheld}\n{Interrupted}");
        (await ReplyAsync(await SendAsync("include read"))).ShouldBe($"user: ask ****\n{Interrupted}");
    }

    [Fact]
    public async Task Interrupts_a_turn_whose_submission_has_not_arrived()
    {
        var lost = await Scribe.LoseAsync(Units, customer, "a", Token);

        var next = await Runs.Conversation(Scribe.Contract, customer)
            .SendAsync(new("b"), "b", new() { WhenBusy = WhenBusy.Interrupt }, Token);

        (await ReplyAsync(next)).ShouldStartWith($"1:{ActMessages.Withheld},");
        (await Runs.WaitAsync(lost, MaxWait, Token)).Status.ShouldBe("cancelled");
    }

    [Fact]
    public async Task Interrupts_although_its_cancellations_are_lost()
    {
        var chat = Runs.Conversation(Scribe.Contract, customer);
        await Scribe.LoseAsync(Units, customer, "a", Token);
        await Scribe.LoseAsync(Units, customer, "late", Token);
        var last = await Scribe.LoseAsync(Units, customer, "b", WhenBusy.Interrupt, Token);
        var late = await chat.SendAsync(new("late"), "late", null, Token);
        await Eventually.Until(async () => await Runs.GetAsync(late, Token) is not null, MaxWait, "the late run", Token);
        await chat.SendAsync(new("b"), "b", null, Token);

        await app.Resolve<WaitSweep>().SweepAsync(Token);

        (await Runs.WaitAsync(last, MaxWait, Token)).Status.ShouldBe("completed");
        (await chat.GetTurnsAsync(cancellationToken: Token))
            .Select(turn => $"{turn.Status}")
            .ShouldBe(["Cancelled", "Cancelled", "Completed"]);
    }

    [Theory]
    [InlineData(WhenBusy.Interrupt)]
    [InlineData(WhenBusy.Refuse)]
    public async Task Is_not_refused_and_cancels_nothing_when_it_is_repeated(WhenBusy whenBusy)
    {
        var first = await SendAsync("read", whenBusy);
        var later = await AskingAsync("ask");

        (await SendAsync("read", whenBusy)).ShouldBe(first);

        await AnswerAsync(later);
        (await StatusesAsync()).ShouldBe("Completed Completed");
    }

    [Theory]
    [InlineData(WhenBusy.Interrupt)]
    [InlineData(WhenBusy.Refuse)]
    public async Task Queues_when_it_is_repeated_after_a_restore_has_lost_it(WhenBusy whenBusy)
    {
        var message = TurnIdentity.MessageOf(new("default", "teller", customer), team: "", "read");
        var lost = TurnIdentity.RunOf(
            message,
            InputIdentity.HashesOf(new Teller.Request(customer, "read", 900), typeof(Teller.Request))[0]
        );
        await Units.ExecuteAsync(ConversationStore.MarkLost(lost), Token);
        var later = await AskingAsync("ask");

        var again = await SendAsync("read", whenBusy);

        await AnswerAsync(later);
        await ReplyAsync(again);
        (await StatusesAsync()).ShouldBe("Completed Completed");
    }

    [Fact]
    public async Task Is_refused_for_all_but_one_of_concurrent_senders_and_may_be_sent_again()
    {
        var sends = Enumerable.Range(0, 6).Select(i => SendAsync($"ask {i}", WhenBusy.Refuse)).ToList();
        await Should.ThrowAsync<ConversationException>(() => Task.WhenAll(sends));

        var open = await sends.Single(send => send.IsCompletedSuccessfully);
        var index = sends.FindIndex(send => send.IsFaulted);
        var refusal = await Should.ThrowAsync<ConversationException>(() => sends[index]);
        (refusal.Cause, refusal.OpenTurn, refusal.OpenRunId).ShouldBe((ConversationRefusal.Busy, 1, open.RunId));
        await AnswerAsync(open);
        await SendAsync($"ask {index}", WhenBusy.Refuse);
        (await Chat.GetTurnsAsync(cancellationToken: Token)).Select(turn => turn.Number).ShouldBe([1, 2]);
    }

    [Fact]
    public async Task Stays_refused_when_the_step_that_sent_it_is_replayed()
    {
        var open = await AskingAsync("ask");
        var sender = await Runs.SubmitAsync(Teller.Cashier, new(customer, "knock ask"), null, null, Token);
        await QuestionAsync(sender);
        await AnswerAsync(open);

        (await AnswerAsync(sender)).ShouldBe("refused by turn 1");
        (await StatusesAsync()).ShouldBe("Completed");
    }

    [Fact]
    public async Task Cannot_be_a_plain_submission() =>
        await Should.ThrowAsync<ArgumentException>(() =>
            Runs.SubmitAsync(Teller.Cashier, new(customer, ""), new() { WhenBusy = WhenBusy.Refuse }, null, Token)
        );

    [Fact]
    public async Task Names_one_budget_for_all_turns_which_a_raise_or_another_limit_changes()
    {
        await ReplyAsync(await BuyAsync("1", new() { Usd = 1.5m }));
        var held = await BuyAsync("2", budget: null);
        var id = await BudgetIdAsync();
        await Eventually.Until(async () => await Budgets.FindAsync(id, Token) is { HeldSteps: 1 }, MaxWait, "the hold", Token);

        await Budgets.RaiseAsync(id, "ana", usd: 2m, cancellationToken: Token);
        await ReplyAsync(held);
        await ReplyAsync(await BuyAsync("3", new() { Usd = 1.5m }));
        (await Budgets.FindAsync(id, Token))!.LimitUsd.ShouldBe(3.5m);

        var failed = await BuyAsync("4", new() { Usd = 2m, WhenUsedUp = "fail" });
        (await Runs.WaitAsync(failed.RunId, MaxWait, Token)).Reason.ShouldBe("BUDGET_EXCEEDED");
        await Chat.DeleteAsync(Token);
        (await Budgets.FindAsync(id, Token)).ShouldBeNull();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Is_erased_with_its_budget_by_the_key_of_its_conversation(bool isDeletedBefore)
    {
        var erasure = app.Resolve<ErasureClient>();
        await ReplyAsync(await BuyAsync("1", new() { Usd = 5m }));
        var (open, id) = (await AskingAsync("call ask"), await BudgetIdAsync());
        (await erasure.EraseConversationAsync("teller", customer, null, Token))
            .Refusals.ShouldHaveSingleItem()
            .ShouldContain("has not ended");
        await AnswerAsync(open);
        if (isDeletedBefore)
            await Chat.DeleteAsync(Token);

        (await erasure.EraseConversationAsync("scribe", customer, null, Token)).Runs.ShouldBe(0);
        (await erasure.EraseConversationAsync("teller", customer, new() { Tenant = "acme" }, Token)).Runs.ShouldBe(0);
        var result = await erasure.EraseConversationAsync("teller", customer, new() { Reason = $"Asked by {customer}" }, Token);

        (result.IsComplete, result.Runs).ShouldBe((true, 3));
        (await Budgets.FindAsync(id, Token)).ShouldBeNull();
        (await Should.ThrowAsync<ConversationException>(() => BuyAsync("1", null))).Cause.ShouldBe(ConversationRefusal.Erased);
        var reasons = await Units.QueryAsync(
            $"SELECT reason FROM coordination.monitor_audit WHERE reason LIKE 'Asked by %'",
            row => row.Text("reason"),
            Token
        );
        reasons.Distinct().ShouldBe(["Asked by [erased]"]);
    }

    private Task<RunHandle<string>> SendAsync(string words, WhenBusy whenBusy = WhenBusy.Queue) =>
        Chat.SendAsync(new(customer, words, 900), words, new() { WhenBusy = whenBusy }, Token);

    private Task<RunHandle<string>> BuyAsync(string id, RunBudget? budget) =>
        Chat.SendAsync(new(customer, "buy"), id, new() { ConversationBudget = budget }, Token);

    private async Task<string> BudgetIdAsync() =>
        (
            await Units.QueryAsync(
                $"SELECT id FROM coordination.conversation WHERE key = {customer}",
                row => $"conversation:{row.Id("id")}",
                Token
            )
        )[0];

    private async Task<RunHandle<string>> AskingAsync(string words)
    {
        var turn = await SendAsync(words);
        await QuestionAsync(turn);
        return turn;
    }

    private async Task QuestionAsync(Guid run) =>
        await Eventually.Until(async () => await Runs.GetQuestionsAsync(run, Token) is [_], MaxWait, "the question", Token);

    private async Task<string> AnswerAsync(RunHandle<string> run)
    {
        await QuestionAsync(run);
        var question = (await Runs.GetQuestionsAsync(run, Token))[0];
        await Runs.AnswerAsync(run, question.StepId, question.QuestionId, true, "ana", cancellationToken: Token);
        return await ReplyAsync(run);
    }

    private async Task<string> ReplyAsync(RunHandle<string> run) => (await Runs.WaitAsync(run, MaxWait, Token)).Value;

    private async Task<string> StatusesAsync() =>
        string.Join(' ', (await Chat.GetTurnsAsync(cancellationToken: Token)).Select(turn => turn.Status));
}

public sealed class A_message_with_options_on_SQLite(ScribeApplication.Embedded app)
    : A_message_with_options(app),
        IClassFixture<ScribeApplication.Embedded>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_message_with_options_on_servers(ScribeApplication.OnServers app)
    : A_message_with_options(app),
        IClassFixture<ScribeApplication.OnServers>;
