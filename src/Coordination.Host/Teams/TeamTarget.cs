using Coordination.Host.CommandLine;
using Coordination.Host.Settings;
using Coordination.Persistence;
using Npgsql;

namespace Coordination.Host.Teams;

/// <summary>The database and virtual host of the installation that a team command changes.</summary>
internal sealed record TeamTarget(NpgsqlConnectionStringBuilder Connection, BrokerAddress? Broker)
{
    public string Database => Connection.Database ?? Connection.Username!;

    public string VirtualHost => Broker?.VirtualHost ?? "/";

    public static TeamTarget Of(Invocation invocation)
    {
        var settings = invocation.Settings(Needs.Database);
        var broker = settings.Configuration[SettingNames.Broker];
        try
        {
            return new TeamTarget(settings.Database!, string.IsNullOrWhiteSpace(broker) ? null : BrokerAddress.Parse(broker));
        }
        catch (FormatException malformed)
        {
            throw new CommandFailure(ExitCode.Usage, malformed.Message, inner: malformed);
        }
    }

    /// <summary>Formats the settings that change, as an environment file for a shell, Docker Compose or systemd.</summary>
    public IEnumerable<string> SettingsOf(string login, TeamSecrets secrets)
    {
        if (secrets.Broker is { Password: var password })
        {
            // Without --broker, the operator replaces the placeholder.
            var broker = (Broker ?? BrokerAddress.Parse("amqp://HOST/")) with
            {
                User = login,
                Password = password ?? "",
            };
            if (password is null && !broker.Tls)
            {
                broker = broker with
                {
                    Tls = true,
                    Nodes = [.. broker.Nodes.Select(node => node.Replace(":5672", ":5671", StringComparison.Ordinal))],
                };
            }
            yield return $"Coordination__Broker={ShellWord.Quoted(SettingsReader.WithPassword(broker))}";
            if (password is null)
                yield return $"Coordination__BrokerCertificateFile={ShellWord.Quoted(login + ".pem")}";
        }
        if (secrets.Database is not null)
        {
            var database = new NpgsqlConnectionStringBuilder(Connection.ConnectionString)
            {
                Username = login,
                Password = secrets.Database,
                ApplicationName = null,
            };
            yield return $"Coordination__Database={ShellWord.Quoted(database.ConnectionString)}";
        }
    }
}
