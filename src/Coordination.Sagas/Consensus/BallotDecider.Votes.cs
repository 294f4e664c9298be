using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Consensus;

// Taking votes, and counting them.
internal sealed partial class BallotDecider
{
    private const string NoQuestion = "The vote does not say which question it answers.";
    private const string OtherQuestion = "The vote answers another question than was asked.";

    /// <summary>
    /// Set when an audit replays a vote that was refused as forged. Releases up to 0.3 accepted only one of a question's two hashes, and did not record
    /// which.
    /// </summary>
    public bool ReplaysForgedVote { get; init; }

    /// <summary>Set when an audit replays an abstention. Releases up to 0.5 counted a voter's failure as one.</summary>
    public bool ReplaysAbstention { get; init; }

    /// <summary>Set when an erased vote is replayed. Its signature and question hash are gone, so the record says whether they were valid.</summary>
    public RecordedVote? ErasedVote { get; init; }

    public void Voted(CastVote vote, VerifiedSender sender)
    {
        var hashes = vote.QuestionHash is null ? [] : CanonicalForms.QuestionHashes(BallotQuestion.Of(ballot, vote.Voter, default));
        var (treatment, detail) = Judge(vote, sender, ReplaysForgedVote && hashes.Length > 1 ? [] : hashes);
        var flip = Flip(vote, treatment);
        Append(
            BallotRecordKind.Vote,
            line => line with { Vote = new RecordedVote(vote, sender.User, treatment, detail, flip, sender.FromHere) }
        );
        if (treatment == VoteTreatment.Failed)
        {
            ballot = ballot with { Failures = [.. ballot.Failures ?? [], new(vote.Voter, vote.Round, VoteFailure.ReasonOf(vote)!)] };
            Count(deadlinePassed: false);
            return;
        }
        if (!CountedVotes.IsValid(treatment))
        {
            Refuse(ReasonOf(treatment), detail!);
            Publish(
                new VoteRefused
                {
                    BallotId = Opening.BallotId,
                    VoteId = vote.VoteId,
                    Voter = vote.Voter,
                    Reason = ReasonOf(treatment),
                    Detail = detail!,
                }
            );
            return;
        }
        if (hashes is [_, var verbatim] && vote.QuestionHash == verbatim)
            ballot = ballot with { HasVerbatimVoter = true };
        ballot = ballot with { Votes = ballot.Votes.Add(SealedVote.Of(vote, ballot.RecordCount)) };
        Count(deadlinePassed: false);
    }

    /// <summary>What a vote is worth to a ballot as it stands, and why when it does not count.</summary>
    private (VoteTreatment Treatment, string? Detail) Judge(CastVote vote, VerifiedSender sender, string[] questionHashes)
    {
        var opening = ballot.Opening;
        var place = opening.Seats.Select((seat, i) => (seat, i)).FirstOrDefault(s => s.seat.Elector.Voter == vote.Voter, (null!, -1)).i;
        var seat =
            place >= 0 ? opening.Seats[place]
            : opening.Arbiter is { } arbiter && arbiter.Elector.Voter == vote.Voter ? arbiter
            : null;
        if (seat is null)
            return (VoteTreatment.Stranger, $"'{vote.Voter}' is not in the electorate of this ballot.");
        if (Forgery(opening.Policy, seat, vote, sender) is { } forgery)
            return (VoteTreatment.Forged, forgery);
        if (ballot.Status != BallotStatus.Voting)
            return (VoteTreatment.Late, "The voting was over before the vote came.");
        if (vote.Round != ballot.Round)
            return (
                vote.Round < ballot.Round ? VoteTreatment.Late : VoteTreatment.OtherRound,
                $"The vote is of round {vote.Round}; it is round {ballot.Round}."
            );
        if (ballot.WithArbiter ? place >= 0 : place < 0 || place >= ballot.Asked)
            return (
                ballot.WithArbiter ? VoteTreatment.Late : VoteTreatment.NotAsked,
                ballot.WithArbiter ? "The voters are done; the arbiter decides." : $"'{vote.Voter}' has not been asked."
            );
        if (QuestionFault(vote, questionHashes) is { } fault)
            return (VoteTreatment.Forged, fault);
        if (ballot.HasReplied(vote.Voter))
            return (VoteTreatment.Duplicate, $"'{vote.Voter}' has voted in this round; the first vote counts.");
        if (!ReplaysAbstention && VoteFailure.ReasonOf(vote) is { } reason)
            return (VoteTreatment.Failed, $"The voter could not vote ({reason}), and counts as silent.");
        var electors = new HashSet<string>(StringComparer.Ordinal) { vote.Voter };
        var rule = opening.Ballot(opening.Seats.Length, deadlinePassed: false);
        var asVote = new Vote
        {
            Voter = vote.Voter,
            Choice = vote.Choice,
            Confidence = vote.Confidence ?? 1,
        };
        return CountedVotes.Judge(rule, asVote, electors) switch
        {
            VoteTreatment.UnknownOption => (VoteTreatment.UnknownOption, "The choice is none of the options."),
            VoteTreatment.BadConfidence => (VoteTreatment.BadConfidence, "The confidence is not a number from 0 to 1."),
            var valid => (valid, null),
        };
    }

    private string? QuestionFault(CastVote vote, string[] questionHashes)
    {
        if (ErasedVote is { } recorded)
            return recorded.Detail is NoQuestion or OtherQuestion ? recorded.Detail : null;
        if (vote.QuestionHash is null)
            return Opening.Policy.Signed ? NoQuestion : null;
        return questionHashes.Contains(vote.QuestionHash) ? null : OtherQuestion;
    }

    private string? Forgery(BallotPolicy policy, Seat seat, CastVote vote, VerifiedSender sender)
    {
        if (!seat.Users.IsEmpty && !sender.FromHere && (sender.User is null || !seat.Users.Contains(sender.User)))
            return $"The broker's user is not one of '{vote.Voter}'.";
        if (!policy.Signed)
            return null;
        var unsigned = $"The vote does not carry the signature of '{vote.Voter}', which tier {policy.Tier} asks for.";
        var isSigned = ErasedVote is { } recorded
            ? recorded.Detail != unsigned
            : seat.PublicKey is { } pem && VoterKey.Of(pem) is { } key && key.HasSigned(vote);
        return isSigned ? null : unsigned;
    }

    private string? Flip(CastVote vote, VoteTreatment treatment) =>
        CountedVotes.IsValid(treatment)
        && ballot.Votes.LastOrDefault(v => v.Voter == vote.Voter && v.Round < vote.Round) is { } before
        && before.Choice != vote.Choice
            ? before.Choice
            : null;

    private static string ReasonOf(VoteTreatment treatment) =>
        treatment switch
        {
            VoteTreatment.Stranger => ReasonCode.UnregisteredSender,
            VoteTreatment.Forged => ReasonCode.SenderMismatch,
            VoteTreatment.Late => ReasonCode.Expired,
            VoteTreatment.Duplicate => ReasonCode.IdempotencyConflict,
            VoteTreatment.NotAsked => ReasonCode.AdmissionDenied,
            _ => ReasonCode.ContractInvalid,
        };

    /// <summary>Asks the rule, and closes the phase when it has an outcome.</summary>
    private void Count(bool deadlinePassed)
    {
        // A voter that has failed stays silent, so waiting for the deadline would change nothing.
        deadlinePassed |= !ballot.Expected.Any() && (ballot.Failures ?? []).Any(failure => failure.Round == ballot.Round);
        if (ballot.WithArbiter)
        {
            CountArbiter(deadlinePassed);
            return;
        }
        var result = Safeguards.Count(ballot, deadlinePassed);
        var isWholeElectorate = ballot.Asked == Opening.Seats.Length;
        // A first panel has to be heard in full: whether it is of one mind shows with its last vote.
        if (
            result.Outcome == BallotOutcome.Open
            || (!isWholeElectorate && !deadlinePassed && result.Treatments.Length < ballot.Asked && IsUndisputed(result))
        )
            return;
        Append(BallotRecordKind.Closed, line => line with { Close = Close(result, deadlinePassed) });
        var isOfOneMind = result.Outcome == BallotOutcome.Decided && result.Tally.Values.Count(v => v > 0) == 1;
        if (!isWholeElectorate && !isOfOneMind && result.Outcome is not (BallotOutcome.Vetoed or BallotOutcome.DissentEscalated))
            Widen();
        else if (result.Outcome == BallotOutcome.Split && ballot.Round <= Opening.Policy.DebateRounds)
            NextRound();
        else
            Closed(result);
    }

    // Whether a vote that is not there yet could make another outcome of it.
    private bool CanStillChange() => ballot.Expected.Any() && Safeguards.Count(ballot, deadlinePassed: false).Outcome == BallotOutcome.Open;

    private static bool IsUndisputed(TallyResult result) => result.Outcome is BallotOutcome.Decided or BallotOutcome.Split;

    private RecordedClose Close(TallyResult result, bool deadlinePassed) =>
        new()
        {
            Round = ballot.Round,
            Asked = ballot.Asked,
            DeadlinePassed = deadlinePassed,
            IsEscalated = result.IsEscalated ? true : null,
            Outcome = BallotJson.NameOf(result.Outcome),
            Leading = result.Leading,
            Tally = result.Tally,
            ElectorateWeight = result.ElectorateWeight,
            Explanation = result.Explanation,
        };

    private void Widen()
    {
        var before = ballot.Asked;
        ballot = ballot with { Asked = Opening.Panels.First(size => size > before) };
        NewPhase(Opening.Deadline);
        Append(BallotRecordKind.Widened, line => line with { Note = $"{before} voters were not of one mind: {ballot.Asked} are asked." });
        // Five of seven may have settled it for the seven: nobody is asked for a vote that changes nothing.
        if (ballot.Asked == Opening.Seats.Length && !CanStillChange())
            Count(deadlinePassed: false);
        else
            Ask(Opening.Seats.Take(ballot.Asked).Skip(before));
    }

    private void NextRound()
    {
        ballot = ballot with { Round = ballot.Round + 1 };
        NewPhase(Opening.Deadline);
        Append(
            BallotRecordKind.Debate,
            line => line with { Note = $"Round {ballot.Round}: a changed vote needs a reference nobody has named." }
        );
        Ask(Opening.Seats.Take(ballot.Asked));
    }
}
