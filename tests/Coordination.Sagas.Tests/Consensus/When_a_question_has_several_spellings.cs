using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Sagas.Consensus;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Consensus;

public sealed class When_a_question_has_several_spellings
{
    private static readonly JsonElement Arguments = JsonSerializer.SerializeToElement(new { to = Spellings.Decomposed });

    private readonly BallotScript ballot = BallotScript.Of(
        3,
        message: Ballots.Message with
        {
            Options = [.. Ballots.Message.Options.Select(option => option with { Arguments = Arguments })],
        }
    );

    [Theory, InlineData(Spellings.Composed), InlineData(Spellings.Decomposed)]
    public void A_vote_counts_and_the_decision_has_the_hash_that_its_worker_computes(string spelling)
    {
        Vote(HashOfQuestion(spelling));

        ballot.Refusal.ShouldBeNull();
        var stored = JsonSerializer.Deserialize(
            JsonSerializer.Serialize(ballot.State, BallotJson.Default.BallotState),
            BallotJson.Default.BallotState
        )! with
        {
            Opening = ballot.State.Opening,
        };
        Convert
            .ToHexStringLower(BallotStore.ArgumentsHash(stored, "refund")!)
            .ShouldBe(Spellings.Hash(CanonicalJson.Of(Arguments), spelling));
    }

    [Theory, InlineData(Spellings.Composed), InlineData(Spellings.Decomposed)]
    public void A_record_in_which_a_release_refused_the_vote_is_intact(string spelling)
    {
        var wrong = new string('f', 64);
        Vote(wrong);
        ballot.Refusal.ShouldNotBeNull();

        var lines = ballot.Lines.Select(line => line.Text.Replace(wrong, HashOfQuestion(spelling), StringComparison.Ordinal));

        new BallotReplay([.. lines.Select(line => (BallotRecord.Parse(line), line))]).Run().ShouldBeEmpty();
    }

    private void Vote(string hash) => ballot.Receive(ballot.Cast("v0", "refund") with { QuestionHash = hash }, "v0");

    private string HashOfQuestion(string spelling)
    {
        var question = JsonNode.Parse(ContractJson.Serialize(BallotQuestion.Of(ballot.State, "v0", ballot.Now)))!.AsObject();
        question.Remove("voter");
        question.Remove("timeoutMs");
        return Spellings.Hash(CanonicalJson.Of(JsonSerializer.SerializeToElement(question)), spelling);
    }
}
