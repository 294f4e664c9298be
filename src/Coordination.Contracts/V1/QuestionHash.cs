using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Persistence;

/// <summary>
/// Identifies the question of a vote. The hash is the same for all voters of a round, and differs for every other question.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QuestionHash
{
    /// <summary>
    /// Returns the SHA-256 of the request's canonical JSON without <c>voter</c> and <c>timeoutMs</c>, in hexadecimal digits.
    /// </summary>
    public static string Of(RequestVote request) => Sha256.Hex(CanonicalJson.Of(Covered(request)));

    internal static JsonElement Covered(RequestVote request)
    {
        var members = JsonNode.Parse(ContractJson.Serialize(request))!.AsObject();
        members.Remove("voter");
        members.Remove("timeoutMs");
        using var asked = JsonDocument.Parse(members.ToJsonString());
        return asked.RootElement.Clone();
    }
}
