using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The command to vote in a round of a ballot. The ballot's id serves as the run id.</summary>
internal sealed record VoteCommand : StepCommand
{
    public Guid BallotId => RunId;

    public required int Round { get; init; }

    /// <summary>The stored request. It is deserialized only when the voter is asked, so that an unreadable one still gets a reply.</summary>
    public required JsonElement Asked { get; init; }

    public RequestVote Request => Asked.Deserialize<RequestVote>(StoredCommand.Json)!;

    /// <summary>Builds the command. It is the same per voter and round, so a repeated request finds the existing claim.</summary>
    public static VoteCommand From(RequestVote message) =>
        new()
        {
            RunId = message.BallotId,
            StepId = VoteStep.Of(message.Round, message.Voter),
            Attempt = 1,
            AgentType = message.Voter,
            Asked = JsonSerializer.SerializeToElement(message, StoredCommand.Json),
            TimeoutMs = message.TimeoutMs,
            Round = message.Round,
        };
}
