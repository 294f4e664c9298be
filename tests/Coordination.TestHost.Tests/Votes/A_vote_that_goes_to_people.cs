using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;

namespace Coordination.TestHost.Tests.Votes;

public sealed class A_vote_that_goes_to_people
{
    private static CancellationToken Token => Board.Token;

    [Fact]
    public async Task Is_answered_by_its_name_in_a_test()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy], ReviewAsync);
        var run = await board.Test.SubmitAsync("Pay Deny Review");

        await Should.ThrowAsync<InvalidOperationException>(board.Test.AnswerAsync(run, "other", Verdict.Deny, Token));
        await Should.ThrowAsync<ArgumentException>(board.Test.AnswerAsync(run, "review", "deny", Token));
        await board.Test.AnswerAsync(run, "review", Verdict.Deny, Token);

        (await board.Test.RunToEndAsync(run, Token)).Value.Text.ShouldBe("Deny");

        static async Task<string> ReviewAsync(string job, Workers.AgentContext context, CancellationToken token) =>
            $"{(await context.VoteAsync<Verdict>("review", "payouts", "Pay it?", job, token)).Choice}";
    }
}
