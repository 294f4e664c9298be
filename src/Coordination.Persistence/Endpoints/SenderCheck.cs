using Coordination.Contracts;
using Coordination.Contracts.V1;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// Checks whether a sender may send a message. The broker attests its user and the route, the database attests the role that wrote a row, and a host names the team
/// whose message it forwards. Nothing else in a message identifies its sender.
/// </summary>
internal sealed class SenderCheck(KnownTeams teams, GuardOptions options, IUnitOfWorkFactory units)
{
    /// <summary>Checks a well-formed message that has arrived. The sending team is kept with it as a payload for its handler.</summary>
    public async ValueTask<Problem?> OfArrivalAsync(ReceiveContext context, string contractId, object message, Envelope envelope)
    {
        if (MessageRights.Find(contractId) is not { } right)
        {
            return null;
        }

        var (origin, endpoint) = (Origin.Of(context), Wire.EndpointOf(context.InputAddress.ToString()));
        if (origin.Detour is { } detour && (IsForHosts(endpoint) || Wire.AgentTypeOf(endpoint) is not null))
        {
            return TeamRules.Mismatch("route", $"The message reached {endpoint} through {detour}. No host declares that route.");
        }

        if (!IsForHosts(endpoint))
        {
            return AtAgent(origin, right);
        }

        if (origin.Author is { } author && IsOfTeam(author))
        {
            return TeamRules.Mismatch(
                "headers." + Team.AuthorHeader,
                $"The message is a dead letter of {author} and may not be sent to {endpoint}."
            );
        }

        var stranger =
            await OfUserAsync(origin.Publisher, context.CancellationToken).ConfigureAwait(false)
            ?? await OfUserAsync(origin.Author, context.CancellationToken).ConfigureAwait(false);
        if (stranger is not null || origin.TeamLogin is not { } login)
        {
            return stranger;
        }

        if (await teams.FindAsync(login, context.CancellationToken).ConfigureAwait(false) is not { } team)
        {
            return Removed("sender", login);
        }

        context.AddOrUpdatePayload(() => team, _ => team);
        return TeamRules.Refusal(team, right, message, envelope);
    }

    /// <summary>Checks an outbox row of another role. Returns the message as it is to be forwarded, and the reason if it must not be.</summary>
    public async ValueTask<(OutgoingMessage Message, Problem? Refusal)> OfRowAsync(OutboxRow row, CancellationToken cancellationToken)
    {
        if (row.Writer is not { } writer)
        {
            return (row.Message, null);
        }

        if (!Team.IsLogin(writer))
        {
            return (row.Message, options.IsStranger(writer) ? Stranger("writer", writer) : null);
        }

        // The broker closes the channel for an expiration that is out of range; the receiver checks the deadline anyway.
        var message = Team.SentBy(writer, row.Message) with
        {
            ExpiresAt = null,
        };
        return await teams.FindAsync(writer, cancellationToken).ConfigureAwait(false) is { } team
            ? (message, TeamRules.RowRefusal(team, message, options.Limits))
            : (message, Removed("writer", writer));
    }

    public static bool IsForHosts(string endpoint) => endpoint is Wire.RunsEndpoint or Wire.BallotsEndpoint or Wire.RegistryEndpoint;

    /// <summary>A worker cannot read the table of teams. It knows its own login, and takes no command that another team wrote.</summary>
    private Problem? AtAgent(Origin origin, MessageRight right)
    {
        if (right.Senders != MessageSenders.Host)
        {
            return null;
        }

        if ((origin.SentBy is null ? OtherTeam(origin.Publisher) ?? OtherTeam(origin.Author) : origin.TeamLogin) is { } team)
        {
            return TeamRules.Mismatch("sender", $"{team} may not send {right.Contract.Id}.");
        }

        // Without a list of hosts, a worker cannot tell a host from another user.
        return
            options.Hosts.Count > 0
            && ((string?[])[origin.Publisher, origin.Author]).FirstOrDefault(user => user is not null && options.IsStranger(user))
                is { } stranger
            ? Stranger("properties.user-id", stranger)
            : null;

        string? OtherTeam(string? name) =>
            name is not null && IsOfTeam(name) && name != options.OwnUser && name != units.Dialect.TeamLogin ? name : null;
    }

    /// <summary>Checks a broker user that is no team: a host, or a program from before there were teams.</summary>
    private async ValueTask<Problem?> OfUserAsync(string? user, CancellationToken cancellationToken)
    {
        if (user != Team.Anonymous)
        {
            return user is not null && options.IsStranger(user) ? Stranger("properties.user-id", user) : null;
        }

        // Otherwise a team would only have to omit its name.
        return options.OnlyTeams || (await teams.GetAsync(cancellationToken).ConfigureAwait(false)).Count > 0
            ? TeamRules.Unregistered("properties.user-id", "is missing: set it to the connection's user.")
            : null;
    }

    private static bool IsOfTeam(string author) => Team.IsLogin(author) || author.StartsWith(Origin.Route, StringComparison.Ordinal);

    private static Problem Removed(string path, string login) => TeamRules.Unregistered(path, $"The team of {login} has been removed.");

    private static Problem Stranger(string path, string name) =>
        TeamRules.Unregistered(path, $"{name} is neither a host nor a team. If it belongs to a host, add it to Coordination:Guard:Hosts.");
}
