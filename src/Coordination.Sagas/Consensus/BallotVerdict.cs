using System.Text.Json;

namespace Coordination.Sagas.Consensus;

/// <summary>What verification found just before a ballot was erased, and the hashes that tie the old record to the new one. It has no content.</summary>
internal sealed record BallotVerdict
{
    /// <summary>Null if the record was intact.</summary>
    public string? Fault { get; init; }

    /// <summary>Whether the policy required signed votes.</summary>
    public bool Signed { get; init; }

    /// <summary>The number of lines at the time of the erasure.</summary>
    public int Lines { get; init; }
    public string? HashBefore { get; init; }
    public string? HashAfter { get; init; }

    /// <summary>The hash that was published with the decision.</summary>
    public string? DecisionHashBefore { get; init; }
    public string? DecisionHashAfter { get; init; }

    public string ToText() => JsonSerializer.Serialize(this, BallotJson.Default.BallotVerdict);

    public static BallotVerdict? Parse(string? text)
    {
        try
        {
            return text is null ? null : JsonSerializer.Deserialize(text, BallotJson.Default.BallotVerdict);
        }
        catch (JsonException)
        {
            return new BallotVerdict { Fault = "the verdict cannot be read." };
        }
    }
}
