using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Host.Tests.Conversations;

public abstract class A_repeated_request(ScribeApplication app)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly string customer = $"{Guid.NewGuid()}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;
    private RunClient Runs => app.Resolve<RunClient>();
    private IUnitOfWorkFactory Units => app.Resolve<IUnitOfWorkFactory>();
    private AgentConversation<Teller.Request, string> Chat => Runs.Conversation(Teller.Contract, customer);
    private int Payments => app.Resolve<Teller.Bank>().PaymentsTo(customer);

    [Fact]
    public async Task Is_refused_if_a_concurrent_one_with_its_key_has_another_input()
    {
        var results = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => Task.WhenAll(TryAsync($"{i}", 900), TryAsync($"{i}", 5000))));

        results.Select(pair => string.Join(' ', pair)).ShouldAllBe(pair => pair == "900 refused" || pair == "refused 5000");
        Payments.ShouldBe(10);
    }

    [Fact]
    public async Task Shares_the_run_of_a_concurrent_one_with_its_key_and_input()
    {
        (await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => TryAsync("same", 900)))).ShouldAllBe(result => result == "900");
        Payments.ShouldBe(1);
    }

    [Fact]
    public async Task May_take_the_key_of_a_rejected_one_whose_caller_does_not_get_its_result()
    {
        var options = new SubmitOptions { IdempotencyKey = customer };
        var rejected = await Runs.SubmitAsync(Teller.Contract, new(customer, "pay", 900), options, plan => plan.UndoneBy("teller"), Token);
        (await Runs.WaitAsync(rejected.RunId, MaxWait, Token)).Status.ShouldBe(RunInfo.Rejected);

        var accepted = await Runs.SubmitAsync(Teller.Contract, new(customer, "pay", 5000), options, null, Token);

        accepted.ShouldBe(rejected);
        (await Runs.WaitAsync(accepted, MaxWait, Token)).Value.ShouldBe("5000");
        await Should.ThrowAsync<InvalidOperationException>(() => Runs.WaitAsync(rejected, MaxWait, Token));
    }

    [Fact]
    public async Task Has_the_same_runs_in_a_database_that_has_lost_the_first_one()
    {
        await using var restored = new ScribeApplication.Embedded();
        await restored.InitializeAsync();

        (await SendAsync(restored.Resolve<RunClient>())).ShouldBe(await SendAsync(Runs));

        async Task<(Guid Turn, string Submitted)> SendAsync(RunClient runs)
        {
            var turn = await runs.Conversation(Teller.Contract, customer).SendAsync(new(customer, "submit", 900), "m2", null, Token);
            return (turn, (await runs.WaitAsync(turn, MaxWait, Token)).Value);
        }
    }

    [Fact]
    public async Task Has_a_run_id_that_no_release_may_change()
    {
        var turn = await Runs.Conversation(Scribe.Contract, "Zoë").SendAsync(new("Grüße"), "m1", null, Token);

        $"{turn}".ShouldBe("44bd8a88-c373-3aca-8738-9e1b00d18bd4");
    }

    [Fact]
    public async Task Starts_nothing_after_a_deletion_unless_it_has_another_input()
    {
        var first = await PayAsync("m1", 900);
        await Chat.DeleteAsync(Token);

        (await PayAsync("m1", 900)).ShouldBe(first);
        (Payments, (await Chat.GetTurnsAsync(cancellationToken: Token)).Count).ShouldBe((1, 0));

        await Units.ExecuteAsync($"DELETE FROM coordination.run WHERE run_id = {first}", Token);
        (await Should.ThrowAsync<ConversationException>(() => PayAsync("m1", 900))).Cause.ShouldBe(ConversationRefusal.Deleted);

        (await PayAsync("m1", 900, "note pay")).ShouldNotBe(first);
        Payments.ShouldBe(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Is_refused_after_an_erasure_with_any_input(bool isDeletedBefore)
    {
        await PayAsync("m1", 900);
        if (isDeletedBefore)
            await Chat.DeleteAsync(Token);
        (await app.Resolve<ErasureClient>().EraseLabelAsync("customer", customer, null, Token)).IsComplete.ShouldBeTrue();

        foreach (var cents in (int[])[900, 901])
            (await Should.ThrowAsync<ConversationException>(() => PayAsync("m1", cents))).Cause.ShouldBe(ConversationRefusal.Erased);
        (await Units.QueryAsync($"SELECT 1 FROM coordination.conversation WHERE key = {customer}", _ => 1, Token)).ShouldBeEmpty();

        await PayAsync("m2", 900);
        Payments.ShouldBe(2);
    }

    [Fact]
    public async Task Is_refused_after_the_erasure_of_another_turn_of_its_deleted_conversation()
    {
        await PayAsync("m1", 900);
        var second = await PayAsync("m2", 900);
        await PayAsync("m3", 900);
        await Chat.DeleteAsync(Token);

        (await app.Resolve<ErasureClient>().EraseRunAsync(second, null, Token)).Runs.ShouldBe(3);

        await Should.ThrowAsync<ConversationException>(() => PayAsync("m3", 900));
    }

    [Fact]
    public async Task Is_refused_after_its_erasure_was_applied_to_a_database_that_never_had_it()
    {
        var options = new SubmitOptions { IdempotencyKey = customer, Labels = [new("customer", customer)] };
        await Runs.WaitAsync(await Runs.SubmitAsync(Teller.Contract, new(customer, "pay"), options, null, Token), MaxWait, Token);
        await PayAsync("m1", 900);
        await app.Resolve<ErasureClient>().EraseLabelAsync("customer", customer, null, Token);
        await using var restored = new ScribeApplication.Embedded();
        await restored.InitializeAsync();

        await restored.Resolve<ErasureClient>().ApplyAsync(await app.Resolve<ErasureClient>().ExportAsync(Token), null, Token);

        var runs = restored.Resolve<RunClient>();
        await Should.ThrowAsync<ConversationException>(() =>
            runs.Conversation(Teller.Contract, customer).SendAsync(new(customer, "pay", 1), "m1", null, Token)
        );
        var again = await runs.SubmitAsync(Teller.Contract, new(customer, "pay"), options, null, Token);
        (await runs.WaitAsync(again.RunId, MaxWait, Token)).Status.ShouldBe(RunInfo.Rejected);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Is_the_same_turn_after_its_type_has_got_optional_members(bool hasRandomId, bool isDeleted)
    {
        Guid first = await Runs.Conversation(Scribe.Contract, customer).SendAsync(new("hello"), "m1", null, Token);
        await Runs.WaitAsync(first, MaxWait, Token);
        if (hasRandomId)
        {
            // As release 0.4 has stored it.
            var other = await Runs.SubmitAsync(Teller.Contract, new(customer, ""), null, null, Token);
            await Runs.WaitAsync(other, MaxWait, Token);
            await Units.ExecuteAsync($"UPDATE coordination.conversation_turn SET run_id = {other.RunId} WHERE run_id = {first}", Token);
            first = other;
        }
        var later = Runs.Conversation(new AgentContract<LaterLine, string>("scribe"), customer);
        if (isDeleted)
            await later.DeleteAsync(Token);

        (await later.SendAsync(new("hello"), "m1", null, Token)).RunId.ShouldBe(first);
        if (!isDeleted)
            await Should.ThrowAsync<ConversationException>(() => later.SendAsync(new("hello") { Channel = "mail" }, "m1", null, Token));
    }

    [Fact]
    public async Task Is_the_same_message_to_a_run_after_its_type_has_got_optional_members()
    {
        var run = await Runs.SubmitAsync(Teller.Contract, new(customer, "ask"), null, null, Token);
        await Runs.SendAsync(run, "line", new Scribe.Line("hello"), "m1", Token);

        (await Runs.SendAsync(run, "line", new LaterLine("hello"), "m1", Token)).IsRepeat.ShouldBeTrue();
        await Should.ThrowAsync<RunMessageException>(() => Runs.SendAsync(run, "line", new LaterLine("hello", "de"), "m1", Token));
    }

    private async Task<Guid> PayAsync(string id, int cents, string words = "pay")
    {
        var turn = await Chat.SendAsync(new(customer, words, cents), id, new() { Labels = [new("customer", customer)] }, Token);
        await Runs.WaitAsync(turn, MaxWait, Token);
        return turn;
    }

    private async Task<string> TryAsync(string key, int cents)
    {
        RunPlan plan = Plan.Named("refund").Step("pay", "teller", new Teller.Request(customer, "pay", cents));
        try
        {
            var run = await Runs.SubmitAsync(plan, new() { IdempotencyKey = $"{customer} {key}" }, Token);
            return (await Runs.WaitAsync(run, MaxWait, Token)).Output<string>("pay");
        }
        catch (InvalidOperationException refused) when (refused.Message.Contains("another plan or input", StringComparison.Ordinal))
        {
            return "refused";
        }
    }

    private sealed record LaterLine(string Text, string? Locale = null, int Priority = 3)
    {
        public string Channel { get; init; } = "web";
    }
}

public sealed class A_repeated_request_on_SQLite(ScribeApplication.Embedded app)
    : A_repeated_request(app),
        IClassFixture<ScribeApplication.Embedded>;

[Trait("needs", "servers")]
public sealed class A_repeated_request_on_servers(ScribeApplication.OnServers app)
    : A_repeated_request(app),
        IClassFixture<ScribeApplication.OnServers>;
