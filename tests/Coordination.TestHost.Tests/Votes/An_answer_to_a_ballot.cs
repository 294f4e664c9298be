using Coordination.Testing;

namespace Coordination.TestHost.Tests.Votes;

public sealed class An_answer_to_a_ballot
{
    private const string Split = "Pay Deny Review";

    private static CancellationToken Token => Board.Token;

    [Fact]
    public async Task That_reports_another_outcome_than_before_is_refused()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy]);
        var id = (await board.HoldAsync("Pay Pay Pay")).BallotId;
        await ReportAsync("Pay");
        await board.Test.AdvanceAsync(TimeSpan.Zero, Board.Token);

        await ReportAsync("Pay");
        var refusal = await Should.ThrowAsync<InvalidOperationException>(ReportAsync("Deny"));

        refusal.Message.ShouldContain("'Pay' has been reported before");

        Task ReportAsync(string right) => board.Ballots.ReportOutcomeAsync(id, right, "ana", cancellationToken: Board.Token);
    }

    [Fact]
    public async Task That_does_not_count_is_refused_with_the_cause_and_the_counted_one_can_be_repeated()
    {
        await using var board = await Board.StartAsync("0.5", [Board.Policy]);
        var id = (await board.HoldAsync(Split)).BallotId;

        await RefusedAsync<ArgumentException>(AnswerAsync("pay", "ana"), "Pay, Deny, Review");
        await RefusedAsync<ArgumentException>(
            board.Ballots.AnswerAsync(id, "Pay", "ana", tenant: "acme", cancellationToken: Token),
            "no ballot"
        );
        await RefusedAsync<InvalidOperationException>(AnswerAsync("Pay", "v1"), "A voter cannot decide");
        await AnswerAsync("Pay", "ana");
        await AnswerAsync("Pay", " ANA");
        await RefusedAsync<InvalidOperationException>(AnswerAsync("Deny", "ana"), "already answered 'Pay'");
        await RefusedAsync<InvalidOperationException>(AnswerAsync("Deny", "ben"), "already decided: 'Pay'");
        await RefusedAsync<ArgumentException>(board.Ballots.ReportOutcomeAsync(id, "deny", "ana", cancellationToken: Token), "Pay, Deny");

        (await board.VerifiedAsync(id)).Option.ShouldBe("Pay");

        Task AnswerAsync(string option, string person) => board.Ballots.AnswerAsync(id, option, person, cancellationToken: Token);
    }

    [Fact]
    public async Task That_loses_a_race_is_refused()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy]);
        var id = (await board.HoldAsync(Split)).BallotId;

        var answers = Enum.GetNames<Verdict>()
            .ToDictionary(option => option, option => board.Ballots.AnswerAsync(id, option, $"fan of {option}", cancellationToken: Token));
        await ((Task)Task.WhenAll(answers.Values)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );

        answers
            .Where(answer => answer.Value.IsCompletedSuccessfully)
            .ShouldHaveSingleItem()
            .Key.ShouldBe((await board.VerifiedAsync(id)).Option);
    }

    [Fact]
    public async Task After_the_time_of_people_is_refused()
    {
        await using var board = await Board.StartAsync(
            TestDefaults.Newest,
            [Board.Policy with { PeopleDeadline = TimeSpan.FromSeconds(30) }]
        );
        var id = (await board.HoldAsync(Split)).BallotId;

        await RefusedAsync<InvalidOperationException>(
            board.Ballots.AnswerAsync(id, "Pay", "ana", cancellationToken: Token),
            "time was over"
        );
    }

    private static async Task RefusedAsync<T>(Task answer, string cause)
        where T : Exception => (await Should.ThrowAsync<T>(answer)).Message.ShouldContain(cause);
}
