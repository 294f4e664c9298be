using Coordination.Sagas.Consensus;

namespace Coordination.Sagas.Tests.Consensus;

public sealed class A_failure_that_an_earlier_release_has_counted
{
    /// <summary>The record is what release 0.5 writes: the same as for an abstention, with the rationale of a failure.</summary>
    [Fact]
    public void Stays_an_abstention_in_an_audit_and_in_an_erasure()
    {
        var voters = Ballots.Voters(3);
        voters[0] = voters[0] with { VetoDomains = ["payments"] };
        var ballot = BallotScript.Of(voters, Ballots.Policy() with { Rule = new() { SilentVeto = SilentVeto.Escalate } }, defaults: "0.5");
        ballot.Vote("v0", Vote.Abstain).Vote("v1", "refund").Vote("v2", "refund").Decided.ShouldBe("refund by votes");
        var hash = BallotRecord.Start;
        List<(string Text, string Hash)> lines =
        [
            .. ballot
                .Lines.Select(line => line.Text.Replace("v0 thinks so", "could not vote: NON_RETRYABLE (incident 1)"))
                .Select(text => (text, hash = BallotRecord.Hash(hash, text))),
        ];

        BallotAudit.Faults(lines).ShouldBeEmpty();
        ErasedBallot.OfIntact(lines.Select(line => line.Text)).State.Option.ShouldBe("refund");
    }
}
