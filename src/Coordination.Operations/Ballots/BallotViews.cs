using System.ComponentModel;
using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>An option and what would be done with it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Arguments">What the effect will be done with; null: none, or hidden.</param>
/// <param name="ArgumentsHidden">There are some, and the viewer may not see them.</param>
/// <param name="Safe">Does no harm, says the requester.</param>
/// <param name="Follows">What becomes of the run when a person chooses it; null where it is not known, or nobody is asked.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OptionView(string Name, JsonElement? Arguments, bool ArgumentsHidden, bool Safe, string? Follows);

/// <summary>How a ballot was decided.</summary>
/// <param name="By"><c>votes</c>, <c>arbiter</c>, <c>safe-option</c>, <c>people</c> or <c>nobody</c>.</param>
/// <param name="Option">Null: nothing may be done.</param>
/// <param name="People">Who decided, where people did.</param>
/// <param name="Note">Why, in the words of who decided last, or who ended it.</param>
/// <param name="At">When.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DecisionView(string By, string? Option, IReadOnlyList<string> People, string? Note, DateTimeOffset At);

/// <summary>How a phase of voting ended.</summary>
/// <param name="Round">From 1; later ones are debate.</param>
/// <param name="Asked">Voters asked.</param>
/// <param name="Outcome">DECIDED or a reason code.</param>
/// <param name="Leading">What has the votes, decided or not.</param>
/// <param name="Arbiter">The arbiter alone was asked.</param>
/// <param name="DeadlinePassed">The time ended it.</param>
/// <param name="Tally">What each option has.</param>
/// <param name="Abstained">Voters heard of whose vote counts for no option.</param>
/// <param name="Missing">Voters asked without a vote.</param>
/// <param name="Whole">Weight or heads of the voters asked.</param>
/// <param name="Needed">What an option needs: as many, or more where it is weight.</param>
/// <param name="InHeads">Whether heads are counted.</param>
/// <param name="Explanation">The rule's own reasons.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RoundView(
    int Round,
    int Asked,
    string Outcome,
    string? Leading,
    bool Arbiter,
    bool DeadlinePassed,
    IReadOnlyList<OptionTally> Tally,
    int Abstained,
    int Missing,
    double Whole,
    double? Needed,
    bool InHeads,
    IReadOnlyList<string> Explanation
);

/// <summary>What an option has.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OptionTally(string Option, double Weight, int Votes);

/// <summary>A vote with whose it is and what became of it.</summary>
/// <param name="Voter">Who.</param>
/// <param name="Family">The models behind it.</param>
/// <param name="Model">The model that answered, as the voter's worker has reported it.</param>
/// <param name="Expert">For a raised flag: its dissent goes to people.</param>
/// <param name="MayVeto">In this ballot.</param>
/// <param name="Round">Of the vote.</param>
/// <param name="Choice">An option, ABSTAIN or RECUSED.</param>
/// <param name="Weight">Null where heads are counted, and for who is no voter.</param>
/// <param name="Confidence">As stated.</param>
/// <param name="Brier">How well its confidence has proved so far.</param>
/// <param name="Judged">Its votes whose outcome is known.</param>
/// <param name="Counted">It counts for an option.</param>
/// <param name="Treatment">What became of it, for example <c>below-floor</c>.</param>
/// <param name="Why">Why it does not simply count.</param>
/// <param name="Rationale">In the voter's words.</param>
/// <param name="Evidence">What the voter refers to.</param>
/// <param name="Veto">Its objection.</param>
/// <param name="At">When it came.</param>
/// <param name="FlippedFrom">In a debate: the choice it left.</param>
/// <param name="Dissents">Against what the votes led to.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoteView(
    string Voter,
    string Family,
    string? Model,
    bool Expert,
    bool MayVeto,
    int Round,
    string Choice,
    double? Weight,
    double? Confidence,
    double? Brier,
    int Judged,
    bool Counted,
    string Treatment,
    string? Why,
    string? Rationale,
    IReadOnlyList<string> Evidence,
    VetoView? Veto,
    DateTimeOffset? At,
    string? FlippedFrom,
    bool Dissents
);

/// <summary>An objection.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VetoView(string Reason, string Evidence);

/// <summary>What a person answered.</summary>
/// <param name="Person">Who.</param>
/// <param name="Option">Null: nothing may be done.</param>
/// <param name="Note">In the person's words.</param>
/// <param name="At">When.</param>
/// <param name="Refusal">Why it does not count.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AnswerView(string Person, string? Option, string? Note, DateTimeOffset At, string? Refusal);

/// <summary>A ballot's record.</summary>
/// <param name="Lines">How many.</param>
/// <param name="Hash">Of the last.</param>
/// <param name="Fault">The first thing that does not hold when it is counted again.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecordView(int Lines, string? Hash, string? Fault);

/// <summary>Voters and what they have proved to be worth.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoterPage(IReadOnlyList<VoterRow> Rows);

/// <summary>How a voter has done in a domain.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoterRow(string Tenant, string Voter, string Domain, int Judged, int Correct, double Brier);
