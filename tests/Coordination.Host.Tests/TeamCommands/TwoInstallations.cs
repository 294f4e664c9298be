using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Testing;
using Npgsql;
using RabbitMQ.Client;

namespace Coordination.Host.Tests.TeamCommands;

[CollectionDefinition(Name)]
public sealed class WithTwoInstallations : ICollectionFixture<TwoInstallations>
{
    public const string Name = "team commands";
}

/// <summary>Two installations on one PostgreSQL server and one broker. No host runs.</summary>
public sealed class TwoInstallations : IAsyncLifetime
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Owned by a superuser.</summary>
    internal Installation Production { get; private set; } = null!;

    /// <summary>Owned by a role with CREATEROLE that is no superuser, as on a managed server.</summary>
    internal Installation Staging { get; private set; } = null!;

    /// <summary>The management API, as its administrator.</summary>
    internal HttpClient Api { get; } = new();

    internal Uri Management { get; private set; } = null!;

    /// <summary>Roles and broker users belong to servers that other tests share.</summary>
    public static string NewName() => $"t{Guid.NewGuid():N}"[..12];

    public async ValueTask InitializeAsync()
    {
        var (rabbit, postgres) = (await TestServers.Rabbit(Cancel), await TestServers.Postgres(Cancel));
        var administrator = rabbit.Amqp.UserInfo.Split(':');
        Management = new UriBuilder(rabbit.Management) { UserName = administrator[0], Password = administrator[1] }.Uri;
        Api.BaseAddress = rabbit.Management;
        Api.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(rabbit.Amqp.UserInfo)))
        );

        var production = await postgres.NewInstallationAsync(Cancel);
        Production = new Installation(production, production, await rabbit.NewVirtualHostAsync(Cancel), Management);

        var staging = await postgres.NewDatabaseAsync(ct: Cancel);
        var owner = new NpgsqlConnectionStringBuilder(staging) { Username = NewName(), Password = "owner" };
        Staging = new Installation(staging, owner.ConnectionString, await rabbit.NewVirtualHostAsync(Cancel), Management);
        await Staging.ExecuteAsync(
            $"CREATE ROLE {owner.Username} LOGIN CREATEROLE PASSWORD 'owner'; ALTER DATABASE {owner.Database} OWNER TO {owner.Username}"
        );
        foreach (var installation in new[] { Production, Staging })
            (await Typed.RunAsync("migrate", "--database", installation.Owner)).ShouldSucceed();
    }

    public ValueTask DisposeAsync()
    {
        Api.Dispose();
        return ValueTask.CompletedTask;
    }

    internal async Task PutAsync(string path, object content) =>
        (await Api.PutAsJsonAsync(path, content, Cancel)).EnsureSuccessStatusCode().Dispose();

    internal Task<JsonElement> GetAsync(string path) => Api.GetFromJsonAsync<JsonElement>(path, Cancel);

    internal async Task<bool> HasUserAsync(string team) =>
        (await GetAsync("api/users")).EnumerateArray().Any(user => user.GetProperty("name").GetString() == $"team-{team}");
}

internal sealed record Installation(string Superuser, string Owner, Uri Broker, Uri Management)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public string VirtualHost => Broker.AbsolutePath.Trim('/');

    public string Database => new NpgsqlConnectionStringBuilder(Owner).Database!;

    /// <summary>Runs <c>coordination teams ...</c> with the management API.</summary>
    public Task<Typed> TeamsAsync(params string[] arguments) => WithoutManagementAsync([.. arguments, "--management", $"{Management}"]);

    public Task<Typed> WithoutManagementAsync(params string[] arguments) =>
        Typed.RunAsync(["teams", .. arguments, "--broker", $"{Broker}", "--database", Owner, "--json"]);

    public async Task<TeamLogin> AddAsync(string team, params string[] options) => LoginOf(await TeamsAsync(["add", team, .. options]));

    public async Task<bool> HasTeamAsync(string team) =>
        (await WithoutManagementAsync("list")).Out.Contains(team, StringComparison.Ordinal);

    public TeamLogin LoginOf(Typed typed)
    {
        var passwords = typed.ShouldSucceed().Json.GetProperty("passwords");
        return new TeamLogin(
            this,
            typed.Json.GetProperty("login").GetString()!,
            passwords.GetProperty("broker").GetString()!,
            passwords.GetProperty("database").GetString()!
        );
    }

    /// <summary>Runs SQL as the superuser and returns the first value.</summary>
    public async Task<object?> ExecuteAsync(string sql)
    {
        await using var connection = new NpgsqlConnection(Superuser);
        await connection.OpenAsync(Cancel);
        return await connection.ExecuteAsync(sql);
    }

    /// <summary>Runs the SQL of <c>teams add --print</c> as the superuser.</summary>
    public Task ExecutePrintedAsync(Typed printed) =>
        ExecuteAsync($"BEGIN; {string.Join(';', printed.ShouldSucceed().Json.GetProperty("database").EnumerateArray())}; COMMIT");
}

internal sealed record TeamLogin(Installation At, string Name, string BrokerPassword, string DatabasePassword)
{
    public Task<IConnection> ConnectAsync() =>
        TeamInstallation.ConnectAsync(new UriBuilder(At.Broker) { UserName = Name, Password = BrokerPassword }.Uri);

    public async Task<NpgsqlConnection> OpenAsync()
    {
        var settings = new NpgsqlConnectionStringBuilder(At.Owner)
        {
            Username = Name,
            Password = DatabasePassword,
            Pooling = false,
        };
        var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }

    public async Task ShouldWorkAsync()
    {
        await using var session = await OpenAsync();
        await session.ExecuteAsync("SELECT count(*) FROM coordination.own_run");
        await UseBrokerAsync();
    }

    public async Task UseBrokerAsync()
    {
        await using var connection = await ConnectAsync();
        await (await connection.CreateChannelAsync()).DisposeAsync();
    }

    public async Task ShouldBeRefusedAsync()
    {
        // The client learns of a refused virtual host only after it has connected.
        var refused = await Record.ExceptionAsync(UseBrokerAsync);
        refused.ShouldNotBeNull();
        await Should.ThrowAsync<PostgresException>(async () =>
        {
            await using var session = await OpenAsync();
            await session.ExecuteAsync("SELECT count(*) FROM coordination.own_run");
        });
    }
}

internal static class TeamAssertions
{
    public static Typed ShouldSucceed(this Typed typed) => typed.ShouldExitWith(ExitCode.Ok);

    public static Typed ShouldExitWith(this Typed typed, int exitCode)
    {
        typed.ExitCode.ShouldBe(exitCode, typed.All);
        return typed;
    }

    public static async Task<object?> ExecuteAsync(this NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
    }

    public static Task ShouldBeClosedAsync(this NpgsqlConnection session) =>
        Should.ThrowAsync<NpgsqlException>(() => session.ExecuteAsync("SELECT 1"));

    public static Task ShouldBeClosedAsync(this IConnection connection) =>
        Eventually.Until(
            () => Task.FromResult(!connection.IsOpen),
            TwoInstallations.Deadline,
            "the broker to close the connection",
            TestContext.Current.CancellationToken
        );
}
