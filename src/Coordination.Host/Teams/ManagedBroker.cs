using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Startup;

namespace Coordination.Host.Teams;

/// <summary>Changes a team's broker user through the management API, and reads each change back.</summary>
internal sealed class ManagedBroker(ManagementApi api, TeamTarget target, string login, Output output) : TeamBroker
{
    private static readonly TimeSpan StartsWithin = TimeSpan.FromSeconds(30);

    // The broker gives a client 30 seconds to confirm that its connection is closed.
    private static readonly TimeSpan ClosesWithin = TimeSpan.FromSeconds(40);

    private string administrator = "";
    private bool hasVirtualHost;
    private BrokerUser? user;

    public override IReadOnlyList<string> OtherVirtualHosts => [.. (user?.Permissions.Keys ?? []).Where(name => name != VirtualHost)];

    public override bool IsMissing => Permissions is null;

    public override bool UsesCertificate => user is { HasPassword: false };

    private string VirtualHost => target.VirtualHost;

    private TeamUser? Permissions => user?.Permissions.GetValueOrDefault(VirtualHost);

    /// <summary>Waits for the management API, which may have just been started, and reads the user.</summary>
    public static async Task<ManagedBroker> SignInAsync(
        Invocation invocation,
        Uri address,
        TeamTarget target,
        string login,
        CancellationToken cancellationToken
    )
    {
        var broker = new ManagedBroker(new ManagementApi(address), target, login, invocation.Output);
        try
        {
            await CallAsync(() =>
                new ServerWait(invocation.MaxWait(StartsWithin), TimeProvider.System, invocation.Output.Note).UntilAnswersAsync(
                    $"RabbitMQ's management API at {address.Host}:{address.Port}",
                    token => broker.ProbeAsync(address, token),
                    cancellationToken
                )
            );
            return broker;
        }
        catch
        {
            broker.Dispose();
            throw;
        }
    }

    public override Task CheckAsync(TeamChange change, CancellationToken cancellationToken)
    {
        if (!hasVirtualHost)
            throw TeamChecks.Refusal(
                $"The broker has no virtual host '{VirtualHost}'. Create it, or correct --broker.",
                ExitCode.Unreachable
            );
        if (OtherVirtualHosts.Count > 0 && (change.Before is null || IsMissing))
        {
            throw TeamChecks.Refusal(
                $"The broker user {login} belongs to another installation: it has permissions in the virtual host {string.Join(", ", OtherVirtualHosts)}. "
                    + $"Choose another team name, or correct --broker, which selects the virtual host '{VirtualHost}'."
            );
        }
        // A user without a team is this installation's only if a team command gave it permissions here, for example after the last backup.
        if (
            change.Before is null
            && user is not null
            && (user.Tags.Count > 0 || Permissions?.IsOfATeam is not true || target.Broker is null)
        )
        {
            throw TeamChecks.Refusal(
                $"The broker user {login} already exists and is not a team of this installation. "
                    + $"Choose another team name, or delete the user if it is unused: rabbitmqctl delete_user {ShellWord.Quoted(login)}"
            );
        }
        return CheckRoutesAsync([.. Lost(change), .. Gained(change)], cancellationToken);
    }

    public override Task CheckRemovalAsync(Team team, bool anyway, CancellationToken cancellationToken)
    {
        // A removal that failed halfway looks like a wrong virtual host, and only the operator knows which it is.
        if (IsMissing && OtherVirtualHosts.Count > 0 && (!anyway || target.Broker is null))
        {
            throw TeamChecks.Refusal(
                $"The broker user {login} has no permissions in the virtual host {VirtualHost}, only in {string.Join(", ", OtherVirtualHosts)}. "
                    + "Name this installation's virtual host with --broker. If it is the right one, add --anyway to leave the user as it is.",
                ExitCode.Usage
            );
        }
        return CheckRoutesAsync(AllTypes(team), cancellationToken);
    }

    public override Task WithdrawAsync(TeamChange change, CancellationToken cancellationToken) =>
        CallAsync(async () =>
        {
            var lost = Lost(change);
            if (Permissions is { } held && (lost.Count > 0 || change.Shrinks || change.Before is null))
            {
                await SetPermissionsAsync(held.With(change.After.Types.Intersect(held.Types, StringComparer.Ordinal)), cancellationToken);
                // The broker checks permissions when a consumer starts, not for each delivery.
                await CloseConnectionsAsync(cancellationToken);
            }
            await RemoveStrayRoutesAsync(lost, cancellationToken);
        });

    public override Task GrantAsync(TeamChange change, BrokerCredential? credential, CancellationToken cancellationToken) =>
        CallAsync(async () =>
        {
            // The former owner may have lost these types without --management.
            await RemoveStrayRoutesAsync(Gained(change), cancellationToken);
            if (credential is not null)
            {
                var hash = await api.PutUserAsync(login, credential.Password, cancellationToken);
                user = await api.FindUserAsync(login, cancellationToken);
                Verify(user?.HasPassword == (hash is not "") && (user.PasswordHash ?? hash) == hash, $"the user {login} was not updated");
            }
            await SetPermissionsAsync(TeamUser.Of(change.After), cancellationToken);
        });

    public override Task RemoveAsync(Team team, CancellationToken cancellationToken) =>
        CallAsync(async () =>
        {
            var types = AllTypes(team);
            if (user is not null)
            {
                await SetPermissionsAsync(null, cancellationToken);
                await CloseConnectionsAsync(cancellationToken);
            }
            await RemoveStrayRoutesAsync(types, cancellationToken);
            if (OtherVirtualHosts.Count > 0)
                return;
            await api.DeleteUserAsync(login, cancellationToken);
            Verify(await api.FindUserAsync(login, cancellationToken) is null, $"the user {login} still exists");
        });

    public override void Dispose()
    {
        api.Dispose();
        base.Dispose();
    }

    private static void Verify(bool holds, string otherwise)
    {
        if (!holds)
            throw new CommandFailure(
                ExitCode.Unreachable,
                $"The management API reported success, but {otherwise}. Run the same command again."
            );
    }

    private static async Task CallAsync(Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (HttpRequestException refused) when (refused.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            throw new CommandFailure(
                ExitCode.WrongCredentials,
                "The management API refused the login in --management. Check the password, and that the user is an administrator with permissions in the virtual host.",
                inner: refused
            );
        }
        catch (Exception error)
            when (error is HttpRequestException or JsonException or TaskCanceledException { InnerException: TimeoutException })
        {
            throw new CommandFailure(
                ExitCode.Unreachable,
                $"A request to the management API failed: {error.GetBaseException().Message} Run the same command again.",
                inner: error
            );
        }
    }

    // The broker's permissions can differ from the stored team after a command without --management.
    private List<string> AllTypes(Team? team) => [.. (team?.Types ?? []).Union(Permissions?.Types ?? [], StringComparer.Ordinal)];

    private List<string> Lost(TeamChange change) => [.. AllTypes(change.Before).Except(change.After.Types, StringComparer.Ordinal)];

    private List<string> Gained(TeamChange change) => [.. change.After.Types.Except(Permissions?.Types ?? [], StringComparer.Ordinal)];

    private async Task<Finding> ProbeAsync(Uri address, CancellationToken cancellationToken)
    {
        try
        {
            if (await api.SignInAsync(cancellationToken) is not { } signedIn)
            {
                throw TeamChecks.Refusal(
                    $"There is no RabbitMQ management API at {address.Host}:{address.Port}{address.AbsolutePath}. If it has a path prefix, include that in --management.",
                    ExitCode.Unreachable
                );
            }
            if (!signedIn.IsAdministrator)
                throw TeamChecks.Refusal(
                    $"The user {signedIn.Name} in --management lacks the tag administrator.",
                    ExitCode.WrongCredentials
                );
            administrator = signedIn.Name;
            hasVirtualHost = await api.HasVirtualHostAsync(VirtualHost, cancellationToken);
            user = await api.FindUserAsync(login, cancellationToken);
            return new Finding.Answers();
        }
        catch (HttpRequestException unavailable) when (unavailable.StatusCode is null or >= HttpStatusCode.InternalServerError)
        {
            return new Finding.Unavailable(unavailable.GetBaseException().Message);
        }
    }

    /// <summary>Checks that the administrator can remove stray routes: its tag allows listing them, but not changing them.</summary>
    private Task CheckRoutesAsync(List<string> agentTypes, CancellationToken cancellationToken) =>
        CallAsync(async () =>
        {
            if (
                await FindStrayRoutesAsync(agentTypes, cancellationToken) is { IsEmpty: false }
                && await api.FindUserAsync(administrator, cancellationToken) is { } known
                && !known.Permissions.ContainsKey(VirtualHost)
            )
            {
                throw TeamChecks.Refusal(
                    $"The user {administrator} in --management needs permissions to remove routes from the agents' exchanges and queues: "
                        + $"rabbitmqctl set_permissions -p {ShellWord.Quoted(VirtualHost)} {ShellWord.Quoted(administrator)} '.*' '.*' '.*'",
                    ExitCode.WrongCredentials
                );
            }
        });

    private async Task<StrayRoutes> FindStrayRoutesAsync(List<string> agentTypes, CancellationToken cancellationToken) =>
        agentTypes.Count > 0 && hasVirtualHost
            ? StrayRoutes.Find(await api.TopologyAsync(VirtualHost, cancellationToken), agentTypes)
            : new StrayRoutes([], [], []);

    private async Task RemoveStrayRoutesAsync(List<string> agentTypes, CancellationToken cancellationToken)
    {
        var routes = await FindStrayRoutesAsync(agentTypes, cancellationToken);
        if (routes.IsEmpty)
            return;
        await api.RemoveAsync(routes, VirtualHost, cancellationToken);
        Verify((await FindStrayRoutesAsync(agentTypes, cancellationToken)).IsEmpty, "routes of an agent type's former owner remain");
        foreach (var exchange in routes.Exchanges)
            output.Note($"Removed routes from the exchange {exchange} to other agents or to the hosts.");
        foreach (var queue in routes.Queues)
            output.Note($"Deleted the queue {queue}, which dead-lettered to an agent or to the hosts. Its next worker declares it again.");
    }

    private async Task SetPermissionsAsync(TeamUser? wanted, CancellationToken cancellationToken)
    {
        if (Permissions == wanted)
            return;
        await (
            wanted is null
                ? api.DeletePermissionsAsync(login, VirtualHost, cancellationToken)
                : api.PutPermissionsAsync(wanted, VirtualHost, cancellationToken)
        );
        user = await api.FindUserAsync(login, cancellationToken);
        Verify(Permissions == wanted, $"the permissions of {login} did not change");
    }

    /// <summary>Closes the connections to this virtual host and waits until they are gone. The team may open new ones meanwhile.</summary>
    private async Task CloseConnectionsAsync(CancellationToken cancellationToken)
    {
        var isShared = OtherVirtualHosts.Count > 0;
        var open = (await api.ConnectionsAsync(login, cancellationToken)).Where(one => one.VirtualHost == VirtualHost).ToList();
        if (!isShared)
            await api.CloseAllConnectionsAsync(login, cancellationToken);
        var start = Stopwatch.GetTimestamp();
        while (open.Count > 0)
        {
            Verify(Stopwatch.GetElapsedTime(start) < ClosesWithin, $"a connection of {login} is still open");
            // Closing by name fails until the broker's statistics list the connection, so it is repeated.
            foreach (var connection in isShared ? open : [])
                await api.CloseAsync(connection, cancellationToken);
            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
            open = [.. open.Intersect(await api.ConnectionsAsync(login, cancellationToken))];
        }
    }
}
