using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Opens a ballot under a policy of the host. Opening the same <see cref="BallotId"/> again with the same content changes nothing.</summary>
[Contract("ballot.open", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OpenBallot : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The policy's name, for example <c>refund</c>. The ballot records the policy's current version.</summary>
    public required string Policy { get; init; }

    /// <summary>
    /// A risk tier from T0 to T3, for a question that is riskier than the policy assumes. A tier below the policy's is recorded but
    /// ignored.
    /// </summary>
    public string? Tier { get; init; }

    /// <summary>The question for the voters, up to 2,000 characters.</summary>
    public required string Question { get; init; }

    /// <summary>The subject of the question, for the voters to read. It is data, never an instruction.</summary>
    public JsonElement? Subject { get; init; }

    /// <summary>The 2 to 50 options to choose from.</summary>
    public required IReadOnlyList<BallotOption> Options { get; init; }

    /// <summary>
    /// The harmless option that takes no action. It is chosen if the voters cannot decide and the policy falls back to it. It has no
    /// arguments.
    /// </summary>
    public string? SafeOption { get; init; }

    /// <summary>
    /// The domain of the question, for example <c>payments</c>. It determines whose veto and which track record apply. Absent: the policy's
    /// domain.
    /// </summary>
    public string? Domain { get; init; }

    /// <summary>
    /// The risks that are already flagged, for example <c>fraud</c>. Dissent by an expert for one of them blocks the decision.
    /// </summary>
    public IReadOnlyList<string>? Flags { get; init; }

    /// <summary>References to evidence that the voters should consider.</summary>
    public IReadOnlyList<string>? Evidence { get; init; }

    /// <summary>The names of the voters, which the host must all know. Absent: the policy's electorate.</summary>
    public IReadOnlyList<string>? Voters { get; init; }

    /// <summary>The voting period in milliseconds, from 100 ms to 30 days. Absent: the policy's period.</summary>
    public long? DeadlineMs { get; init; }
    public required string Requester { get; init; }

    /// <summary>The run whose step waits for the decision. The host notifies it of the outcome.</summary>
    public Guid? RunId { get; init; }

    /// <summary>The step that waits for the decision. Set together with <see cref="RunId"/>.</summary>
    public string? StepId { get; init; }
}

/// <summary>An option that voters can choose.</summary>
public sealed record BallotOption
{
    /// <summary>The option's name, unique in the ballot: 1 to 100 characters, and neither ABSTAIN nor RECUSED.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// The arguments of the effect that the option authorizes. A decision allows the effect with exactly these arguments.
    /// </summary>
    public JsonElement? Arguments { get; init; }
}

/// <summary>Reports that the ballot is stored with its electorate and will be decided.</summary>
[Contract("ballot.opened", 1, 0)]
public sealed record BallotOpened : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The name and version of the policy, for example <c>refund.3</c>.</summary>
    public required string Policy { get; init; }

    /// <summary>The effective risk tier.</summary>
    public required string Tier { get; init; }

    /// <summary>The number of voters.</summary>
    public required int Voters { get; init; }
}

/// <summary>Reports that the ballot was not opened. No voter is asked.</summary>
[Contract("ballot.refused", 1, 0)]
public sealed record BallotRefused : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The code of the first problem.</summary>
    public required string Reason { get; init; }
    public required IReadOnlyList<Problem> Problems { get; init; }
}

/// <summary>
/// Requests a vote from one voter. It reveals nothing about the other voters, because votes are sealed until the ballot closes.
/// </summary>
[Contract("ballot.request-vote", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RequestVote : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>
    /// The round, from 1. A second or third round is a debate, with the previous round's rationales in <see cref="Arguments"/>.
    /// </summary>
    public required int Round { get; init; }

    /// <summary>The name of the voter that is asked.</summary>
    public required string Voter { get; init; }
    public required string Question { get; init; }
    public JsonElement? Subject { get; init; }
    public required IReadOnlyList<BallotOption> Options { get; init; }
    public string? Domain { get; init; }
    public IReadOnlyList<string>? Flags { get; init; }
    public IReadOnlyList<string>? Evidence { get; init; }

    /// <summary>In a debate, the anonymous arguments of the previous round.</summary>
    public IReadOnlyList<BallotArgument>? Arguments { get; init; }

    /// <summary>The timeout of the vote in milliseconds, measured from the request's arrival at a worker.</summary>
    public required long TimeoutMs { get; init; }
}

/// <summary>An argument that a voter made in an earlier round.</summary>
public sealed record BallotArgument
{
    public required string Choice { get; init; }
    public string? Rationale { get; init; }
    public IReadOnlyList<string>? Evidence { get; init; }
}

/// <summary>
/// Casts a vote. Weights and rights come from the electorate, which is frozen at opening. The host authenticates the voter by its verified
/// broker user, if configured, and by the signature, if the tier requires one.
/// </summary>
[Contract("ballot.cast-vote", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CastVote : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>Identifies this vote. The signature covers it, so that a vote cannot be used twice.</summary>
    public required Guid VoteId { get; init; }
    public required int Round { get; init; }
    public required string Voter { get; init; }

    /// <summary>The name of an option, or ABSTAIN or RECUSED.</summary>
    public required string Choice { get; init; }

    /// <summary>The voter's confidence, from 0 to 1. Absent: 1.</summary>
    public double? Confidence { get; init; }

    /// <summary>The reason for the vote, up to 2,000 characters. It is data for people and voters to read.</summary>
    public string? Rationale { get; init; }

    /// <summary>References to evidence that supports the rationale.</summary>
    public IReadOnlyList<string>? Evidence { get; init; }

    public VoteVeto? Veto { get; init; }

    /// <summary>
    /// The hexadecimal SHA-256 of the question as the voter received it: the canonical JSON of <see cref="RequestVote"/> without
    /// <c>voter</c> and <c>timeoutMs</c>. Required in signed votes, because a signature is valid only for its question. Optional in other
    /// votes.
    /// </summary>
    public string? QuestionHash { get; init; }

    /// <summary>The model that produced the vote, for the audit record.</summary>
    public string? Model { get; init; }

    /// <summary>The hexadecimal SHA-256 of the prompt, for the audit record.</summary>
    public string? PromptHash { get; init; }

    /// <summary>
    /// The ECDSA P-256 signature with SHA-256 over the canonical vote (<see cref="VoteSignature"/>), as Base64 of the DER or IEEE P1363
    /// form.
    /// </summary>
    public string? Signature { get; init; }
}

/// <summary>
/// An objection that cannot be outvoted. It counts only if the voter has the right to veto, and gives a reason and evidence.
/// </summary>
public sealed record VoteVeto
{
    public string? Reason { get; init; }
    public string? Evidence { get; init; }
}

/// <summary>Reports that a vote was recorded but does not count. It does not reveal the vote's content.</summary>
[Contract("ballot.vote-refused", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoteRefused : IBallotMessage
{
    public required Guid BallotId { get; init; }
    public required Guid VoteId { get; init; }
    public required string Voter { get; init; }
    public required string Reason { get; init; }

    /// <summary>Why the vote was refused, up to 500 characters.</summary>
    public required string Detail { get; init; }
}

/// <summary>
/// Reports that voting has ended. If the outcome is DECIDED, the decision follows. Otherwise the policy chooses the safe option, another
/// round, or escalation to people.
/// </summary>
[Contract("ballot.closed", 1, 0)]
public sealed record BallotClosed : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The outcome of the voting: DECIDED, SPLIT, NO_QUORUM, VETOED or DISSENT_ESCALATED.</summary>
    public required string Outcome { get; init; }

    /// <summary>The number of people who must agree. Set if the ballot is escalated to people.</summary>
    public int? People { get; init; }
}

/// <summary>The terminal event of a ballot, with its only decision.</summary>
[Contract("ballot.decided", 1, 0)]
public sealed record BallotDecided : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The outcome of the voting: DECIDED, SPLIT, NO_QUORUM, VETOED, DISSENT_ESCALATED or CANCELLED.</summary>
    public required string Outcome { get; init; }

    /// <summary>The option that was chosen. Absent: no action is authorized.</summary>
    public string? Option { get; init; }

    /// <summary>The source of the decision: <c>votes</c>, <c>arbiter</c>, <c>safe-option</c>, <c>people</c> or <c>nobody</c>.</summary>
    public required string DecidedBy { get; init; }

    /// <summary>The people who decided.</summary>
    public IReadOnlyList<string>? People { get; init; }

    /// <summary>The reasons for the decision, in the order in which they were determined.</summary>
    public required IReadOnlyList<string> Explanation { get; init; }

    /// <summary>The hash of the last entry in the ballot's audit record.</summary>
    public required string RecordHash { get; init; }
}

/// <summary>Submits one person's answer to a ballot that the voters could not decide.</summary>
[Contract("ballot.answer", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AnswerBallot : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The option that the person chose. Absent: the person rejects all options, and authorizes no action.</summary>
    public string? Option { get; init; }
    public required string AnsweredBy { get; init; }

    /// <summary>The reason for the answer, up to 500 characters.</summary>
    public string? Note { get; init; }
}

/// <summary>Ends a ballot without a decision.</summary>
[Contract("ballot.cancel", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CancelBallot : IBallotMessage
{
    public required Guid BallotId { get; init; }
    public required string RequestedBy { get; init; }
    public string? Note { get; init; }
}

/// <summary>Reports afterwards which option was correct. It counts once per ballot, and affects only later ballots.</summary>
[Contract("ballot.report-outcome", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReportOutcome : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The option that turned out to be right.</summary>
    public required string Right { get; init; }
    public required string ReportedBy { get; init; }
}

/// <summary>Signals that a timer of a ballot has fired. The host sends it to itself, and no other service needs it.</summary>
[Contract("ballot.timer-due", 1, 0)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BallotTimerDue : IBallotMessage
{
    public required Guid BallotId { get; init; }

    /// <summary>The timer's purpose, for example <c>deadline</c>. 1 to 64 characters.</summary>
    public required string Kind { get; init; }

    /// <summary>The phase of the ballot that the timer belongs to, from 1. A timer of an earlier phase is ignored.</summary>
    public required int Round { get; init; }
}
