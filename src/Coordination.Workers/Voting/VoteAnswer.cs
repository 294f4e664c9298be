using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>A voter's answer: <c>VoteAnswer.For("refund", confidence: 0.9, rationale: "paid twice", evidence: ["ledger/4711"])</c>.</summary>
public sealed record VoteAnswer
{
    internal const string Abstained = "ABSTAIN";
    internal const string Recused = "RECUSED";

    private VoteAnswer(string choice, string? rationale) => (Choice, Rationale) = (choice, rationale);

    /// <summary>An option, <c>ABSTAIN</c> or <c>RECUSED</c>.</summary>
    public string Choice { get; }

    /// <summary>0 to 1; null counts as 1.</summary>
    public double? Confidence { get; private init; }

    /// <summary>The reasons for the vote, cut to 2,000 characters.</summary>
    public string? Rationale { get; private init; }

    /// <summary>References that support the rationale. The first 50 are sent, each cut to 500 characters.</summary>
    public IReadOnlyList<string> Evidence { get; private init; } = [];

    /// <summary>An objection that cannot be outvoted.</summary>
    public VoteVeto? Veto { get; private init; }

    /// <summary>
    /// The model that answered: 1 to 200 printable ASCII characters. Set it for a model that is not called through the context. Otherwise the worker records
    /// the name that the provider has reported with its last answer.
    /// </summary>
    public string? Model { get; init; }

    /// <summary>SHA-256 of the prompt in hexadecimal digits, for the record.</summary>
    public string? PromptHash { get; init; }

    /// <summary>Votes for an option. A voter that names an option which the question does not have has failed.</summary>
    /// <param name="option">The option's name.</param>
    /// <param name="confidence">0 to 1; null counts as 1.</param>
    /// <param name="rationale">The reasons, as data for people and, in a debate, for other voters to read.</param>
    /// <param name="evidence">References that support the rationale.</param>
    public static VoteAnswer For(string option, double? confidence = null, string? rationale = null, IReadOnlyList<string>? evidence = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(option);
        return confidence is { } value && value is not (>= 0 and <= 1)
            ? throw new ArgumentOutOfRangeException(nameof(confidence), confidence, "Confidence must be 0 to 1, or null.")
            : new VoteAnswer(option, rationale) { Confidence = confidence, Evidence = evidence ?? [] };
    }

    /// <summary>Abstains: the voter takes part, but prefers no option.</summary>
    public static VoteAnswer Abstain(string? rationale = null) => new(Abstained, rationale);

    /// <summary>Recuses the voter from the ballot, for example because of a conflict of interest.</summary>
    public static VoteAnswer Recuse(string? rationale = null) => new(Recused, rationale);

    /// <summary>Adds a veto to the answer. It counts only if the voter has the right to veto, and needs both a reason and evidence.</summary>
    public VoteAnswer WithVeto(string reason, string evidence) =>
        this with
        {
            Veto = new VoteVeto { Reason = reason, Evidence = evidence },
        };

    /// <summary>Whether it chooses an option at all.</summary>
    internal bool Chooses => Choice is not (Abstained or Recused);

    /// <summary>Appends to the rationale what the voter declared as missing.</summary>
    internal VoteAnswer Lacking(IReadOnlyList<string> missing) =>
        missing.Count == 0
            ? this
            : this with
            {
                Rationale = $"{(string.IsNullOrWhiteSpace(Rationale) ? "" : Rationale + " ")}(without: {string.Join("; ", missing)})",
            };
}
