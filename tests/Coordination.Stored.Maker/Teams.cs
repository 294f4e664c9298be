using System.Net.Http.Json;
using System.Text.Json;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Makes teams with the release's own <c>coordination teams add</c>.</summary>
internal sealed class Teams(RabbitServer rabbit, HttpClient management, string database)
{
    public const string NightTenant = "acme";

    public List<StoredTeam> Made { get; } = [];

    /// <summary>The <see cref="StoredTeam.Name"/> of a login; null: it is no team's.</summary>
    public static string? NameOf(string? login) =>
        login?.EndsWith(StoredTeam.Placeholder, StringComparison.Ordinal) is true
            ? login["team-".Length..^StoredTeam.Placeholder.Length]
            : null;

    /// <summary>Makes a team and starts its agents under its login.</summary>
    public async Task<Victim> StartAsync(string name, Part agents, Place place, params string[] options)
    {
        var login = await AddAsync(name, agents, options);
        return await Victim.StartAsync(agents, place, login.Broker, login.Database);
    }

    public async Task<(string Broker, string Database)> AddAsync(string name, Part agents, params string[] options)
    {
        var administrator = rabbit.Amqp.UserInfo.Split(':');
        var address = new UriBuilder(rabbit.Management) { UserName = administrator[0], Password = administrator[1] }.Uri;
        var output = await Tool.RunAsync(
            Path.Combine(AppContext.BaseDirectory, "coordination"),
            new() { ["Coordination__Database"] = database, ["Coordination__Broker"] = rabbit.Amqp.ToString() },
            ["teams", "add", name + StoredTeam.Placeholder, .. options, "--management", address.ToString(), "--json"]
        );
        var login = StoredTeam.LoginOf(name);
        var permissions = (await management.GetFromJsonAsync<JsonElement>($"api/users/{login}/permissions")).EnumerateArray().Single();
        Made.Add(
            new StoredTeam
            {
                Name = name,
                Agents = agents,
                Configure = permissions.GetProperty("configure").GetString()!,
                Write = permissions.GetProperty("write").GetString()!,
                Read = permissions.GetProperty("read").GetString()!,
                Rights = await StoredTeam.RightsAsync(database, login),
            }
        );
        var passwords = JsonSerializer.Deserialize<JsonElement>(output).GetProperty("passwords");
        return (
            new UriBuilder(rabbit.Amqp) { UserName = login, Password = passwords.GetProperty("broker").GetString() }.Uri.ToString(),
            new NpgsqlConnectionStringBuilder(database)
            {
                Username = login,
                Password = passwords.GetProperty("database").GetString(),
            }.ConnectionString
        );
    }
}
