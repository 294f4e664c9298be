using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;

namespace Coordination.Gateway;

/// <summary>Converts a voter's question and answer, and reads the key with which the gateway signs its votes.</summary>
internal static class RemoteVotes
{
    public const string Prefix = "COORDINATION_VOTER_";
    private const int MaxKeyMegabytes = 1;

    public static JsonNode Describe(VoteQuestion question) =>
        JsonSerializer.SerializeToNode(
            new
            {
                question.BallotId,
                question.Round,
                Text = question.Question,
                Options = question.Options.Select(option => option.Name),
                question.Subject,
                question.Domain,
                question.Flags,
                question.Evidence,
                question.Arguments,
            },
            JsonSerializerOptions.Web
        )!;

    /// <exception cref="PermanentFailure">The value is no vote.</exception>
    public static VoteAnswer Read(JsonElement vote)
    {
        try
        {
            vote.RequireKnown("vote", "choice", "confidence", "rationale", "evidence", "veto", "model");
            var answer = VoteAnswer.For(
                vote.Text("choice"),
                (double?)vote.Amount("confidence"),
                vote.TextOrNull("rationale"),
                vote.Texts("evidence")
            ) with
            {
                Model = vote.TextOrNull("model"),
            };
            return vote.Member("veto") is { } veto ? answer.WithVeto(veto.Text("reason"), veto.Text("evidence")) : answer;
        }
        catch (ArgumentException invalid)
        {
            throw new PermanentFailure($"The voter returned an invalid vote: {Text.Cause(invalid)}", ReasonCode.ContractInvalid);
        }
    }

    /// <summary>Returns null if the voter has no key file.</summary>
    /// <exception cref="ArgumentException">The file cannot be read, or has no key.</exception>
    public static VotingKey? KeyOf(string voter)
    {
        var variable = $"{Prefix}{voter.ToUpperInvariant().Replace('-', '_')}_KEY_FILE";
        try
        {
            return Environment.GetEnvironmentVariable(variable) is { Length: > 0 } file
                ? VotingKey.FromPem(TextFile.Read(file, MaxKeyMegabytes))
                : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ArgumentException(
                $"{variable} must name a file with a private ECDSA key on P-256, in PEM format.",
                nameof(voter),
                error
            );
        }
    }
}
