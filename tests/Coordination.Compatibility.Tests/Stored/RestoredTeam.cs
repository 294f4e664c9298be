using System.Text;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A stored team in one restored copy, with a login that no other test has.</summary>
/// <param name="Stored">The team as the release made it.</param>
/// <param name="Broker">The copy's virtual host with the team's user.</param>
/// <param name="Database">The copy's database with the team's role.</param>
internal sealed record RestoredTeam(StoredTeam Stored, Uri Broker, string Database)
{
    public string Login => Broker.UserInfo.Split(':')[0];

    public string Name => Login["team-".Length..];

    /// <summary>Makes the user of the broker. The dump makes the role.</summary>
    public static async Task<RestoredTeam> MakeAsync(StoredTeam team, Uri virtualHost, string database, CancellationToken cancellationToken)
    {
        var rabbit = await TestServers.Rabbit(cancellationToken);
        var user = await rabbit.NewUserAsync(virtualHost, $"team-{team.Name}", team.Configure, team.Write, team.Read, cancellationToken);
        var login = user.UserInfo.Split(':');
        var role = new NpgsqlConnectionStringBuilder(database) { Username = login[0], Password = login[1] };
        return new RestoredTeam(team, user, role.ConnectionString);
    }

    /// <summary>Puts this copy's name in place of the stored one, in text and in the hexadecimal digits of binary columns.</summary>
    public string Rename(string text)
    {
        var stored = Stored.Name + StoredTeam.Placeholder;
        return text.Replace(stored, Name, StringComparison.Ordinal).Replace(Hex(stored), Hex(Name), StringComparison.Ordinal);
    }

    /// <summary>The dump holds no passwords.</summary>
    public string SetPassword => $"ALTER ROLE \"{Login}\" PASSWORD '{Broker.UserInfo.Split(':')[1]}'";

    public CoordinationBuilder Use(CoordinationBuilder backbone) => backbone.UseRabbitMq(Broker.ToString()).UsePostgres(Database);

    private static string Hex(string text) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(text));
}
