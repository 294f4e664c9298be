using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Consensus;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Hosting;

// Votes that say more than a vote may.
public abstract partial class HostedBallots
{
    private const string Claims = """{ "weight": 100, "vetoDomains": ["payments"], "expertDomains": ["payments"] }""";

    [Fact]
    [Trait("req", "VOTE-08")]
    public async Task A_weight_and_rights_that_a_vote_claims_for_itself_count_for_nothing()
    {
        await using var host = await StartAsync(Refunds(p => p with { Rule = new TallyRule { Kind = QuorumKind.Weighted } }));
        host.Voters.Answer = _ => null;
        var ballot = await host.OpenAsync(Ballot());
        await host.UntilAsync(ballot, "voting");
        var objection = new VoteVeto { Reason = "PATTERN", Evidence = "card:99" };

        // A newer sender may say what this version does not know: it is skipped. One of this version may not: its message is parked, its turn is not used up.
        await host.SendAsync(ballot, Vote(ballot, "refund-a", "refund") with { Veto = objection }, Claims, minor: 99);
        await host.SendAsync(ballot, Vote(ballot, "refund-b", "refund"), Claims, minor: 0);
        await Eventually.Until(async () => (await host.ParkedAsync()).Count == 1, MaxWait, "the vote of this version is parked");
        await Eventually.Until(async () => await VotesTakenAsync(host, ballot) == 1, MaxWait, "the other is recorded");
        (await host.ParkedAsync()).ShouldHaveSingleItem().Reason.ShouldBe(ReasonCode.UnknownField);
        (await host.FindAsync(ballot))!.Status.ShouldBe("voting");
        await host.SendAsync(ballot, Vote(ballot, "refund-b", "review"));
        await host.SendAsync(ballot, Vote(ballot, "fraud-desk", "review"));

        var end = await host.UntilAsync(ballot, "decided");
        (end.Outcome, end.Option, end.DecidedBy).ShouldBe(("DECIDED", "review", "votes"));
        // Two of one family weigh two thirds each, as frozen at the opening.
        var close = (await host.RecordAsync(ballot)).Select(line => BallotRecord.Parse(line.Line).Close).OfType<RecordedClose>().Single();
        close.Tally["refund"].ShouldBe(2.0 / 3, 1e-9);
        close.Tally["review"].ShouldBe(5.0 / 3, 1e-9);
        close.ElectorateWeight.ShouldBe(7.0 / 3, 1e-9);
        (await host.AuditAsync(ballot)).ShouldBeEmpty();
    }
}
