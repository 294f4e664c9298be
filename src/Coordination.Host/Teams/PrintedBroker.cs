using System.Security.Cryptography;

namespace Coordination.Host.Teams;

/// <summary>Collects shell commands for a broker node. They cannot be checked in advance, so they check for another installation's user themselves.</summary>
internal sealed class PrintedBroker(string virtualHost, string login) : TeamBroker
{
    private readonly List<string> commands = [];
    private readonly string user = ShellWord.Quoted(login);
    private readonly string here = ShellWord.Quoted(virtualHost);

    public override IReadOnlyList<string> Commands => commands;

    private string VirtualHosts => $"rabbitmqctl list_user_permissions -s {user} 2>/dev/null | cut -f1";

    private string IsUsedElsewhere => $"{VirtualHosts} | grep -vxF -e {here} -e ''";

    private string CloseConnections => $"rabbitmqctl close_all_user_connections {user} 'Its permissions changed'";

    public override Task GrantAsync(TeamChange change, BrokerCredential? credential, CancellationToken cancellationToken)
    {
        if (credential is not null)
            SetCredential(credential);
        SetPermissions(change.After, change.Shrinks);
        RemoveStrayRoutes([.. change.LostTypes, .. change.GainedTypes]);
        return Task.CompletedTask;
    }

    /// <summary>Collects the commands for <c>--print</c>, which does not know whether the team exists or what it loses.</summary>
    public void GrantUnseen(Team team, BrokerCredential credential, bool onlyIfNew)
    {
        if (onlyIfNew && credential.Password is { } password)
            commands.Add($"rabbitmqctl add_user {user} {Password(password)}");
        else
            SetCredential(credential);
        SetPermissions(team, closeConnections: true);
        RemoveStrayRoutes([.. team.Types]);
    }

    public override Task RemoveAsync(Team team, CancellationToken cancellationToken)
    {
        commands.Add($"rabbitmqctl clear_permissions -p {here} {user} && {CloseConnections}");
        RemoveStrayRoutes([.. team.Types]);
        commands.Add(Unless(IsUsedElsewhere, $"rabbitmqctl delete_user {user}"));
        return Task.CompletedTask;
    }

    // Without the separator, rabbitmqctl reads a password that begins with a hyphen as an option.
    private static string Password(string text) => (text.StartsWith('-') ? "-- " : "") + ShellWord.Quoted(text);

    private static string Unless(string condition, string command) =>
        $"if {condition}; then echo 'Skipped: the user has permissions in these other virtual hosts.'; false; else {command}; fi";

    private void SetCredential(BrokerCredential credential)
    {
        var password = Password(credential.Password ?? RandomNumberGenerator.GetHexString(48, lowercase: true));
        var then = credential.Password is null
            ? $"; rabbitmqctl clear_password {user}"
            : $" || rabbitmqctl change_password {user} {password}";
        commands.Add(Unless(IsUsedElsewhere, $"rabbitmqctl add_user {user} {password}{then}"));
    }

    private void SetPermissions(Team team, bool closeConnections)
    {
        var permissions = TeamUser.Of(team);
        var set =
            $"rabbitmqctl set_permissions -p {here} {user} {ShellWord.Quoted(permissions.Configure)} {ShellWord.Quoted(permissions.Write)} {ShellWord.Quoted(permissions.Read)}";
        commands.Add(
            Unless($"! {VirtualHosts} | grep -qxF -e {here} && {IsUsedElsewhere}", closeConnections ? $"{set} && {CloseConnections}" : set)
        );
    }

    private void RemoveStrayRoutes(IReadOnlyList<string> agentTypes)
    {
        if (agentTypes.Count > 0)
            commands.Add($"rabbitmqctl eval {ShellWord.Quoted(StrayRoutes.RemovalExpression(virtualHost, agentTypes))}");
    }
}
