using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Host.Tests.Conversations;

public abstract class A_turn_that_does_not_complete(ScribeApplication app)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly string customer = $"{Guid.NewGuid()}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;
    private RunClient Runs => app.Resolve<RunClient>();

    [Fact]
    public async Task Leaves_its_message_and_its_payment_in_the_history()
    {
        var failed = await SendAsync("note pay fail");

        (await HistoryAsync()).ShouldBe([
            "user: Please refund 900.",
            "call: refund cents=900",
            "result: The call was made.",
            """assistant: [This turn failed before its reply. These calls were not reversed: refund {"cents":900} (done).]""",
        ]);
        var failure = await Should.ThrowAsync<RunFailure>(() => Runs.WaitAsync(failed, MaxWait, Token));
        failure.Run.StandingActs.ShouldBe(["teller: refund@1 (done)"]);
        failure.Message.ShouldContain("refund@1 (done)");
    }

    [Fact]
    public async Task Leaves_an_effect_in_doubt_and_its_input_if_it_is_cancelled_before_it_has_worded_the_message()
    {
        var turn = await SendAsync("pay mail");
        await Eventually.Until(async () => await Runs.GetQuestionsAsync(turn, Token) is [_], MaxWait, "the question", Token);
        await Runs.CancelAsync(turn, "ana", cancellationToken: Token);

        var history = await HistoryAsync();

        history[0].ShouldBe($$"""user: {"customer":"{{customer}}","words":"pay mail","cents":900}""");
        history[3..5].ShouldBe(["call: mail", "result: The outcome of this call is unknown. It may have taken effect."]);
        history[^1].ShouldContain("was cancelled");
        (await Runs.GetAsync(turn, Token))!.StandingActs.ShouldBe(["teller: refund@1 (done)", "teller: mail@1 (in doubt)"]);
    }

    [Fact]
    public async Task Leaves_its_child_runs_and_its_submissions()
    {
        var turn = await SendAsync("note call submit fail");

        var history = await HistoryAsync();

        history[1].ShouldMatch($"call: submission_of_cashier .*{customer}.*900");
        history[3].ShouldBe($"call: cashier customer={customer} words=pay cents=900");
        history[^2].ShouldContain("cashier: refund@1 (done)");
        await Eventually.Until(
            async () => (await Runs.GetAsync(turn, Token))!.StandingActs.Count == 2,
            MaxWait,
            "the detached run's acceptance",
            Token
        );
        (await Runs.GetAsync(turn, Token))!
            .StandingActs.Select(act => act[..^37].Trim())
            .ShouldBe(["cashier: refund@1 (done, in child run", "detached run"]);
    }

    [Fact]
    public async Task Leaves_the_message_that_it_has_worded_after_its_act_and_what_identifies_long_arguments()
    {
        await SendAsync("comment note fail");

        var history = await HistoryAsync();

        history[0].ShouldBe("user: Please refund 900.");
        history[1].ShouldEndWith("… order=17");
    }

    [Fact]
    public async Task Leaves_nothing_without_an_act()
    {
        var turn = await SendAsync("note fail");

        (await HistoryAsync()).ShouldBeEmpty();
        (await Runs.GetAsync(turn, Token))!.StandingActs.ShouldBeEmpty();
    }

    private Task<RunHandle<string>> SendAsync(string words) =>
        Runs.Conversation(Teller.Contract, customer).SendAsync(new(customer, words, 900), words, null, Token);

    private async Task<string[]> HistoryAsync() =>
        (await Runs.WaitAsync(await SendAsync("read"), MaxWait, Token)).Value.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}

public sealed class A_turn_that_does_not_complete_on_SQLite(ScribeApplication.Embedded app)
    : A_turn_that_does_not_complete(app),
        IClassFixture<ScribeApplication.Embedded>;

[Trait("needs", "servers")]
public sealed class A_turn_that_does_not_complete_on_servers(ScribeApplication.OnServers app)
    : A_turn_that_does_not_complete(app),
        IClassFixture<ScribeApplication.OnServers>;
