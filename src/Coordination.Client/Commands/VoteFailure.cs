using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>
/// How a voter reports that it could not vote: as an abstention whose rationale begins with a fixed phrase and a reason code. The workers of every release
/// send this form, and the vote's signature covers it. A voter that imitates it gains nothing, because it could stay silent instead.
/// </summary>
internal static class VoteFailure
{
    public const string OfAgent = "does not vote: ";

    private const string Prefix = "could not vote: ";
    private const int MaxCodeLength = 64;

    public static string Rationale(string reason) => Prefix + reason;

    /// <summary>Returns the reason code of a failure; null for any other vote.</summary>
    public static string? ReasonOf(CastVote vote)
    {
        if (vote is not { Choice: "ABSTAIN", Veto: null, Rationale: { } text })
        {
            return null;
        }

        if (!text.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return text.StartsWith(OfAgent, StringComparison.Ordinal) ? ReasonCode.NonRetryable : null;
        }

        var code = string.Concat(text[Prefix.Length..].TakeWhile(letter => letter is (>= 'A' and <= 'Z') or '_').Take(MaxCodeLength));
        return code.Length > 1 ? code : ReasonCode.NonRetryable;
    }
}
