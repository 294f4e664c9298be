namespace Coordination.Workers;

/// <summary>The current state of a ballot. It reveals no votes before voting ends, and a team sees only the result of the voting.</summary>
public sealed record BallotInfo
{
    public required Guid BallotId { get; init; }
    public required string Tenant { get; init; }

    /// <summary>The run whose step waits for the ballot, if any.</summary>
    public Guid? RunId { get; init; }

    /// <summary>The name and version of the ballot policy.</summary>
    public required string Policy { get; init; }
    public required string Tier { get; init; }
    public required string Requester { get; init; }
    public required string Question { get; init; }
    public required IReadOnlyList<string> Options { get; init; }

    /// <summary>The number of voters; 0 when read with a team's login.</summary>
    public required int Voters { get; init; }

    /// <summary>The voting round, counted from 1; 0 when read with a team's login.</summary>
    public required int Round { get; init; }

    /// <summary><c>voting</c>, <c>people</c> (people are asked), <c>decided</c>, or <c>refused</c> (never opened).</summary>
    public required string Status { get; init; }

    /// <summary>How the voting ended (DECIDED or a reason code), or why the ballot was refused. Null while voting continues.</summary>
    public string? Outcome { get; init; }

    /// <summary>The chosen option. Null if the ballot is undecided or allows no action.</summary>
    public string? Option { get; init; }

    /// <summary><c>votes</c>, <c>arbiter</c>, <c>safe-option</c>, <c>people</c> or <c>nobody</c>.</summary>
    public string? DecidedBy { get; init; }

    /// <summary>The number of people who must agree. Null unless people are asked.</summary>
    public int? People { get; init; }
    public DateTimeOffset? OpenedAt { get; init; }

    /// <summary>When the current phase times out.</summary>
    public DateTimeOffset? EndsAt { get; init; }
    public DateTimeOffset? DecidedAt { get; init; }

    /// <summary>When the ballot's content was erased, or null. The decision and the names of the options remain.</summary>
    public DateTimeOffset? ErasedAt { get; init; }

    /// <summary>What verification found before the erasure, as JSON.</summary>
    internal string? ErasureVerdict { get; init; }

    /// <summary>The reasons why the ballot was refused, as JSON.</summary>
    public string? Problems { get; init; }

    /// <summary>Whether the ballot is decided or refused, and so will not change again.</summary>
    public bool IsTerminal => Status is "decided" or "refused";

    /// <summary>The token that authorizes the effect of <see cref="Option"/>. Null if no action is allowed.</summary>
    public DecisionToken? Token => Option is { } option && Status == "decided" ? new DecisionToken(BallotId, option) : null;
}

/// <summary>One line of a ballot's record, exactly as it was hashed.</summary>
public sealed record BallotLine(Guid BallotId, int Seq, DateTimeOffset At, string Kind, string Line, string Hash, string LastHash);
