using System.CommandLine;
using System.Net;
using Coordination.Host.CommandLine;
using Coordination.Host.Startup;
using Coordination.Monitor;
using Coordination.Persistence;

namespace Coordination.Host.Teams;

/// <summary>How the broker knows a team's user.</summary>
internal enum BrokerLogin
{
    Unknown,
    Missing,
    Certified,
    HasPassword,
}

/// <summary>What a command about teams does at the broker: through its management interface where that is named, otherwise by saying what is to be done.</summary>
internal static class TeamBroker
{
    public static readonly Option<Uri?> Management = new("--management")
    {
        Description =
            "The broker's management interface, http[s]://user:password@host:15672. Without it, what is to be done at the broker is shown.",
        HelpName = "ADDRESS",
        CustomParser = given =>
        {
            if (
                given.Tokens is [var token, ..]
                && Uri.TryCreate(token.Value, UriKind.Absolute, out var address)
                && address.Scheme is "http" or "https"
                && address.UserInfo.Contains(':', StringComparison.Ordinal)
                // Else the password has ended early, and a piece of it stands for the host.
                && !(address.PathAndQuery + address.Fragment).Contains('@', StringComparison.Ordinal)
            )
                return address;
            given.AddError(
                "--management is no address with a user: http://admin:password@localhost:15672. A password has @ / ? # as %40 %2F %3F %23."
            );
            return null;
        },
    };

    private static readonly TimeSpan BrokerStarts = TimeSpan.FromSeconds(30);

    /// <summary>Takes the user away.</summary>
    /// <returns>What is left to do there.</returns>
    public static async Task<IReadOnlyList<string>> RemoveAsync(Invocation invocation, string login, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.GetValue(Management) is not { } address)
            return [$"rabbitmqctl delete_user '{login}'"];
        using var broker = new ManagementInterface(address);
        await AskAsync(broker.RemoveAsync(login, cancellationToken));
        return [];
    }

    /// <summary>Gives the user its rights, and its password where it has a new one.</summary>
    /// <returns>What is left to do there; empty where the management interface has done it.</returns>
    public static async Task<IReadOnlyList<string>> PutAsync(
        Invocation invocation,
        TeamPlace place,
        TeamUser user,
        TeamSecrets? secrets,
        CancellationToken cancellationToken
    )
    {
        var putsUser = secrets is not null || invocation.Arguments.GetValue(TeamSecrets.Certificate);
        if (invocation.Arguments.GetValue(Management) is not { } address)
            return user.Commands(place.VirtualHost, secrets?.Broker) is var commands && putsUser ? commands : [commands[1]];
        using var broker = new ManagementInterface(address);
        if (putsUser)
            await AskAsync(broker.PutUserAsync(user.Login, secrets?.Broker, cancellationToken));
        await AskAsync(broker.PutRightsAsync(user, place.VirtualHost, cancellationToken));
        return [];
    }

    public static async Task<BrokerLogin> FindAsync(Invocation invocation, Team team, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.GetValue(Management) is not { } address)
            return BrokerLogin.Unknown;
        using var broker = new ManagementInterface(address);
        var has = broker.HasPasswordAsync(team.Login, cancellationToken);
        await AskAsync(has);
        return await has switch
        {
            null => BrokerLogin.Missing,
            false => BrokerLogin.Certified,
            true => BrokerLogin.HasPassword,
        };
    }

    /// <summary>It may just have been started: a command that makes a login comes right after that.</summary>
    public static async Task AnswersAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.GetValue(Management) is not { } address)
            return;
        using var broker = new ManagementInterface(address);
        await new Patience(invocation.Patience(BrokerStarts), TimeProvider.System, invocation.Output.Note).UntilAnswersAsync(
            $"RabbitMQ's management at {address.Host}:{address.Port}",
            async token =>
            {
                try
                {
                    await broker.HasPasswordAsync("nobody", token);
                    return new Finding.Answers();
                }
                catch (HttpRequestException away) when (away.StatusCode is null or >= HttpStatusCode.InternalServerError)
                {
                    return new Finding.Away(away.GetBaseException().Message);
                }
                catch (HttpRequestException)
                {
                    // It answers, and the command's own request says what it does not do.
                    return new Finding.Answers();
                }
            },
            cancellationToken
        );
    }

    private static async Task AskAsync(Task asked)
    {
        try
        {
            await asked;
        }
        catch (HttpRequestException refused) when (refused.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            throw new CommandFailure(
                ExitCode.WrongCredentials,
                "The broker's management interface refuses the user or the password of --management. Nothing was changed.",
                inner: refused
            );
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            throw new CommandFailure(
                ExitCode.Unreachable,
                $"The broker's management interface does not do it: {error.GetBaseException().Message} Run the same command again.",
                inner: error
            );
        }
    }
}
