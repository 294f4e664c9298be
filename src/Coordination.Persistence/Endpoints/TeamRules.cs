using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Persistence;

/// <summary>Checks what a team may send, using <see cref="MessageRights"/> and the message's content. The receiver checks who owns the run or step.</summary>
internal static class TeamRules
{
    /// <summary>Returns the reason why the team may not send the message, or null if it may.</summary>
    public static Problem? Refusal(Team team, MessageRight right, object message, Envelope envelope)
    {
        if (!Is(team, right.Senders))
        {
            return Mismatch($"headers.{EnvelopeHeaders.Contract}", $"Team '{team.Name}' may not send {right.Contract.Id}.");
        }

        if (TenantOf(team, envelope) != team.Tenant)
        {
            return Mismatch($"headers.{EnvelopeHeaders.Tenant}", $"Team '{team.Name}' belongs to another tenant.");
        }

        return message switch
        {
            AgentAnnounced announced when !team.Types.Contains(announced.AgentType, StringComparer.Ordinal) => Mismatch(
                "agentType",
                $"'{announced.AgentType}' is not an agent type of team '{team.Name}'."
            ),
            CastVote vote when !team.Voters.Contains(vote.Voter, StringComparer.Ordinal) => Mismatch(
                "voter",
                $"'{vote.Voter}' is not a voter of team '{team.Name}'."
            ),
            OpenBallot { RunId: not null } => Mismatch("runId", "Only a host opens the ballots of a run."),
            _ => null,
        };
    }

    /// <summary>
    /// Why a host must not publish this outbox row of a team; null when it may. A message that the broker refuses closes the host's channel and delays the
    /// messages of all teams, so its form is checked here too.
    /// </summary>
    public static Problem? RowRefusal(Team team, OutgoingMessage message, ContractLimits limits)
    {
        var endpoint = Wire.EndpointOf(message.Destination);
        var isOwn = SenderCheck.IsForHosts(endpoint) || team.Types.Contains(Wire.AgentTypeOf(endpoint) ?? "", StringComparer.Ordinal);
        if (!isOwn || message.Destination != Wire.Address(endpoint))
        {
            return Mismatch("destination", $"Team '{team.Name}' may not send to {message.Destination}.");
        }

        var isPublishable =
            message.Body.Length <= limits.MaxBodyBytes
            && message.ContentType.Length <= MaxName
            && message.Headers.Keys.All(key => key.Length <= MaxName && key is not ("CC" or "BCC"))
            && message.Headers.Sum(header => header.Key.Length + header.Value.Length + HeaderOverhead) <= MaxHeaders;
        return isPublishable
            ? null
            : Found(
                ReasonCode.ContractInvalid,
                "message",
                $"A team's message may have a body of {limits.MaxBodyBytes} bytes, {MaxHeaders} characters of headers, and {MaxName} characters in its content "
                    + "type and in a header's name. The headers CC and BCC are reserved by the broker."
            );
    }

    // AMQP allows 255 bytes for a name and one frame of 128 KB for all headers; a character takes up to three bytes.
    private const int MaxName = 85;
    private const int MaxHeaders = 32_000;
    private const int HeaderOverhead = 2;

    /// <summary>Returns the tenant of a team's message, which defaults to the team's tenant.</summary>
    public static string TenantOf(Team team, Envelope envelope) =>
        envelope.Tenant == Envelope.DefaultTenant ? team.Tenant : envelope.Tenant;

    public static Problem Mismatch(string path, string message) => Found(ReasonCode.SenderMismatch, path, message);

    public static Problem Unregistered(string path, string message) => Found(ReasonCode.UnregisteredSender, path, message);

    private static bool Is(Team team, MessageSenders senders) =>
        senders.HasFlag(MessageSenders.Program)
        || senders.HasFlag(MessageSenders.Submitter)
        // A voter may also execute steps.
        || (senders.HasFlag(MessageSenders.Agent) && team.Types.Any())
        || (senders.HasFlag(MessageSenders.Voter) && team.Voters.Count > 0)
        || (senders.HasFlag(MessageSenders.Person) && team.ForPeople);

    private static Problem Found(string code, string path, string message) =>
        new()
        {
            Code = code,
            Path = path,
            Message = message,
        };
}
