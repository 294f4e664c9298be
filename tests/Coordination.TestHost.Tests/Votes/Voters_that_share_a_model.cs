using Coordination.Sagas.Consensus;
using Coordination.Testing;

namespace Coordination.TestHost.Tests.Votes;

public sealed class Voters_that_share_a_model
{
    private static readonly BallotPolicy Diverse = Board.Policy with
    {
        Rule = new TallyRule { Diversity = 2 },
        OnNoQuorum = Fallback.SafeOption,
    };

    [Fact]
    public async Task Do_not_meet_the_diversity_so_a_person_decides()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Diverse]);

        var ballot = await board.HoldAsync("Pay@gpt-4o Pay@openai/GPT-4o Pay@gpt-4o-2024-08-06");

        ballot.Status.ShouldBe("people");
        var record = await board.RecordAsync(ballot.BallotId);
        record.Select(line => line.Vote?.Cast.Model).OfType<string>().Count().ShouldBe(3);
        record
            .Single(line => line.Close is not null)
            .Close!.Explanation.ShouldContain("v0, v1, v2 declare different families, but the model gpt-4o has answered for all of them.");
    }

    [Theory]
    [
        InlineData(TestDefaults.Newest, "Pay@one Pay@one Pay@other"),
        InlineData(TestDefaults.Newest, "Pay Pay Pay"),
        InlineData("0.5", "Pay@one Pay@one Pay@one")
    ]
    public async Task Decide_with_another_model_with_an_unnamed_one_and_under_the_old_defaults(string defaults, string subject)
    {
        await using var board = await Board.StartAsync(defaults, [Diverse]);

        (await board.HoldAsync(subject)).Option.ShouldBe("Pay");
    }

    [Fact]
    public async Task Gain_nothing_from_another_model_that_votes_against_them()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Diverse]);

        (await board.HoldAsync("Pay@one Pay@one Deny@other")).Status.ShouldBe("people");
    }
}
