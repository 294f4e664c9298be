using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Consensus;

[Trait("req", "VOTE-14")]
[Trait("tier", "wide")]
public sealed class An_erased_ballot
{
    /// <summary>The ordinary count reaches every kind of line, as the last assertion checks. The extended suite tries more.</summary>
    [Fact]
    [Trait("kind", "counterexample")]
    public void Has_the_same_recount_and_none_of_its_content()
    {
        var seen = new HashSet<string?>();
        foreach (var seed in Enumerable.Range(TestSeed.First(0), TestSize.Of(150, full: 1_500)))
        {
            var random = new Random(seed);
            var world = new RandomBallot(random, checksEveryState: false);
            for (var i = 0; i < 40; i++)
                world.Happen(random.Next());
            var ballot = WithContent(world.LetEveryTimerFire(), random);
            var texts = ballot.Lines.Select(line => seed % 3 == 0 ? Records.InTheOlderForm(line.Text) : line.Text);

            var erased = ErasedBallot.OfIntact(texts);

            BallotAudit.FaultsWith(VerdictOf(erased), erased.Lines, erased.State.RecordHash).ShouldBeEmpty($"seed {seed}");
            erased.Lines.Select(line => Counted(BallotRecord.Parse(line.Text))).ShouldBe(ballot.Record.Select(Counted), $"seed {seed}");
            var left =
                string.Concat(erased.Lines.Select(line => line.Text))
                + JsonSerializer.Serialize(erased.State, BallotJson.Default.BallotState);
            left.ShouldNotMatch("(?i)secret|\"signature\"|questionHash|\"both\"|'stranger'|PATTERN|card:99", $"seed {seed}");
            seen.UnionWith(
                ballot.Record.SelectMany(line => new[] { line.Kind, line.Close?.Outcome, line.Decision?.DecidedBy, line.Vote?.Detail })
            );
        }
        string?[] expected =
        [
            "opened",
            "vote",
            "closed",
            "widened",
            "debate",
            "extended",
            "arbiter",
            "people",
            "answer",
            "cancelled",
            "decided",
            "outcome",
            "VETOED",
            "The vote answers another question than was asked.",
            "The vote does not carry the signature of 'v0', which tier T2 asks for.",
        ];
        expected.ShouldBeSubsetOf(seen);
    }

    [Fact]
    public void Passes_only_with_the_verdict_of_its_own_erasure()
    {
        var (real, forged) = (Voted("refund"), Voted("review"));

        BallotAudit.Faults(real.Lines).ShouldHaveSingleItem().ShouldContain("no stored erasure confirms");
        BallotAudit.FaultsWith(VerdictOf(real), forged.Lines, null).ShouldHaveSingleItem().ShouldContain("changed after its erasure");

        static ErasedBallot Voted(string choice) =>
            ErasedBallot.OfIntact(BallotScript.Of(3).Vote("v0", choice).Vote("v1", choice).Lines.Select(line => line.Text));
    }

    private static BallotVerdict VerdictOf(ErasedBallot erased) =>
        new() { Lines = erased.Lines.Count, HashAfter = erased.State.RecordHash };

    private static string Counted(BallotRecord line) =>
        (line with { Opening = null, Vote = null, Answer = null, Cancel = null, Report = null, Note = null, Decision = null }).ToText()
        + (line.Vote?.Treatment, line.Vote?.Flip, line.Answer?.Refusal is null, line.Report?.Right)
        + (line.Decision?.Outcome, line.Decision?.Option, line.Decision?.DecidedBy, line.Decision?.People.Length);

    /// <summary>Holds the ballot again with a marker in every text, and with some false signatures and question hashes.</summary>
    private static BallotScript WithContent(BallotScript plain, Random random)
    {
        var input = JsonElement.Parse("""{"name":"secret"}""");
        var opening = plain.State.Opening with
        {
            Question = "secret",
            Requester = "secret",
            ContentHash = "secret",
            Subject = input,
            Evidence = ["secret e1"],
            Options = [new BallotOption { Name = "refund", Arguments = input }, new BallotOption { Name = "review" }],
        };
        var ballot = new BallotScript(opening, checksEveryState: false);
        var replay = new BallotReplay([.. plain.Record.Select(line => (line, line.ToText()))]);
        replay.Run().ShouldBeEmpty();
        foreach (var ((message, sender), line) in replay.Inputs)
        {
            IBallotMessage marked = message switch
            {
                CastVote vote => Marked(vote),
                AnswerBallot answer => answer with
                {
                    Note = "secret",
                    AnsweredBy = answer.AnsweredBy.Replace("person", random.Next(2) == 0 ? "secret" : " SECRET"),
                },
                CancelBallot cancel => cancel with { Note = "secret", RequestedBy = "secret" },
                ReportOutcome report => report with { ReportedBy = "secret" },
                _ => message,
            };
            ballot.Wait(line.At - ballot.Now).Receive(marked, sender.User, sender.FromHere);
        }
        while (ballot.State.Status != BallotStatus.Decided)
            ballot.Fire();
        return ballot;

        CastVote Marked(CastVote vote)
        {
            vote = vote with
            {
                Rationale = "secret",
                PromptHash = "secret",
                Evidence = vote.Evidence?.Select(reference => "secret " + reference).ToArray(),
                QuestionHash = random.Next(20) switch
                {
                    0 => null,
                    1 => "secret",
                    _ => QuestionHash.Of(BallotQuestion.Of(ballot.State, vote.Voter, ballot.Now)),
                },
            };
            return opening.Policy.Signed && random.Next(10) > 0 ? VoteSignature.Sign(vote, Ballots.KeyOf(vote.Voter)) : vote;
        }
    }
}
