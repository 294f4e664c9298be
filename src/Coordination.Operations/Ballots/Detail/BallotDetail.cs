using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>Everything that may be shown of a ballot. While it is sealed there is nothing of its votes, not even how many there are.</summary>
/// <param name="Ballot">As it stands.</param>
/// <param name="Sealed">The voters are still being asked.</param>
/// <param name="Refusal">Why it was not opened.</param>
/// <param name="Options">What each would do.</param>
/// <param name="NoneFollows">What becomes of the run when none of them is chosen; null where it is not known, or nobody is asked.</param>
/// <param name="Rule">In words.</param>
/// <param name="Flags">Risks raised beforehand.</param>
/// <param name="Evidence">What the requester refers to.</param>
/// <param name="Domain">The field it belongs to.</param>
/// <param name="Subject">What it is about; null without the right to see it.</param>
/// <param name="SubjectHidden">There is one, and the viewer may not see it.</param>
/// <param name="Rounds">How each phase of voting ended.</param>
/// <param name="Votes">All of them, in the order they came.</param>
/// <param name="Silent">Voters who were asked and not heard of.</param>
/// <param name="Answers">What people said.</param>
/// <param name="Flips">Which single other vote would have changed the outcome.</param>
/// <param name="Dissent">Voters against what the votes led to; when people or the safe option decided otherwise, it stays as it was.</param>
/// <param name="Decision">How it was decided, once it is.</param>
/// <param name="Record">The record and whether it holds.</param>
/// <param name="Reported">The option that turned out to be right.</param>
/// <param name="Actions">What the viewer may do.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BallotDetail(
    BallotSummary Ballot,
    bool Sealed,
    IReadOnlyList<BodyProblem>? Refusal,
    IReadOnlyList<OptionView> Options,
    string? NoneFollows,
    string Rule,
    IReadOnlyList<string> Flags,
    IReadOnlyList<string> Evidence,
    string? Domain,
    JsonElement? Subject,
    bool SubjectHidden,
    IReadOnlyList<RoundView> Rounds,
    IReadOnlyList<VoteView> Votes,
    IReadOnlyList<string> Silent,
    IReadOnlyList<AnswerView> Answers,
    IReadOnlyList<string> Flips,
    IReadOnlyList<string> Dissent,
    DecisionView? Decision,
    RecordView Record,
    string? Reported,
    IReadOnlyList<ActionOffer> Actions
)
{
    /// <summary>When the ballot's content was erased, or null.</summary>
    public DateTimeOffset? ErasedAt { get; init; }

    /// <summary>One sentence for each model that has answered for several declared families.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}
