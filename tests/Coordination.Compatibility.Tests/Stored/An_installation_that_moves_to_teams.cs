using System.Text.Json;
using Coordination.Compatibility.Tests.Names;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// An installation of the first release, killed in the middle of its work, goes on with today's programs and its old logins, and is moved to teams by the steps of
/// docs/operating/teams.md. Customers ask for refunds all the while.
/// </summary>
[Trait("kind", "compatibility"), Trait("kind", "security"), Trait("needs", "servers"), Trait("req", "REG-09"), Trait("tier", "wide")]
public sealed class An_installation_that_moves_to_teams : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>Stored runs that wait for a person: there is none here.</summary>
    private static readonly string[] ForPeople = ["asked", "doubtful", "unsure", "parked"];

    private readonly string mark = Guid.NewGuid().ToString("N")[..8];
    private readonly string book = Path.GetTempFileName();
    private readonly Bank bank;
    private readonly Stack<WebApplication> programs = new();
    private int asked;
    private StoredPostgres database = null!;
    private SharedLogins shared = null!;

    public An_installation_that_moves_to_teams() => bank = new Bank(book);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Never_stops_and_ends_with_each_agent_under_its_team()
    {
        database = await StoredPostgres.CopyAsync(StoredRelease.First, Cancel);
        await File.WriteAllLinesAsync(book, database.Work.Bank, Cancel);
        var seconds = (long)(TimeProvider.System.GetUtcNow() - database.Work.StoppedAt - Stored_work.Away).TotalSeconds;
        await Clock.MoveAsync(database, seconds);
        shared = await SharedLogins.MakeAsync(database, Cancel);

        // 1. Tables, hosts and workers of today, with the logins of then.
        await TypeAsync("migrate");
        var host = await HostAsync(onlyTeams: false);
        var (day, night) = (await AgentsAsync(Part.Agents), await AgentsAsync(Part.Night));
        await database.SendQueuedAsync(seconds);
        await Eventually.Until(
            async () => (await WarningAsync(host))?.StartsWith("All agents share the host's permissions", StringComparison.Ordinal) is true,
            MaxWait,
            "the page to warn",
            Cancel
        );

        // 3. A team for the agents of one program.
        await AskWhileAsync(
            Client(shared.OldDatabase),
            () => MoveAsync(day, Part.Agents, "day", "--agents refund,window --voters quick,careful,fraud-desk")
        );
        var shop = Client((await TeamAsync("shop", "")).Database);
        // 4. The same for the others.
        await AskWhileAsync(shop, () => MoveAsync(night, Part.Night, "night", "--agents night"));
        // 5. Hosts take messages of teams only.
        WebApplication next = null!;
        await AskWhileAsync(
            shop,
            async () =>
            {
                next = await HostAsync(onlyTeams: true);
                await host.StopAsync(Cancel);
            }
        );
        // 6. Nobody has the old logins any more.
        await (await TestServers.Rabbit(Cancel)).RemoveUserAsync(shared.Agents, Cancel);
        await shared.ChangePasswordAsync();
        await AskWhileAsync(shop, () => Task.CompletedTask);

        (await WarningAsync(next)).ShouldBeNull();
        var runs = next.Services.GetRequiredService<RunClient>();
        foreach (var (name, run) in database.Work.Runs.Where(run => !ForPeople.Contains(run.Key)))
        {
            var ended = await runs.WaitAsync(run, MaxWait, Cancel);
            string.Join(" ", [ended.Status, .. ended.Compensated]).ShouldBe(Stored_work.Ends.GetValueOrDefault(name, "completed"), name);
        }
        var paid = bank.Book.Where(line => line.StartsWith("refund new-", StringComparison.Ordinal));
        paid.Select(line => line.Split(' ')[1]).ShouldBe(Enumerable.Range(0, asked).Select(number => $"new-{number}"));
        await Should.ThrowAsync<BrokerUnreachableException>(() =>
            new ConnectionFactory { Uri = shared.Agents }.CreateConnectionAsync(Cancel)
        );
        await using var old = new NpgsqlConnection(shared.OldDatabase + ";Pooling=false");
        (await Should.ThrowAsync<PostgresException>(() => old.OpenAsync(Cancel))).SqlState.ShouldBe(PostgresErrorCodes.InvalidPassword);
    }

    public async ValueTask DisposeAsync()
    {
        while (programs.TryPop(out var program))
        {
            await program.StopAsync(CancellationToken.None);
            await program.DisposeAsync();
        }
        if (shared is not null)
            await shared.DisposeAsync();
        File.Delete(book);
    }

    /// <summary>Customers ask for refunds, by day and by night, and get each, until something is done.</summary>
    private async Task AskWhileAsync(RunClient client, Func<Task> something)
    {
        var going = something();
        do
        {
            foreach (var agent in new[] { "refund", "night" })
            {
                var plan = Plan.Named("refund").Step("pay", agent, new Refund($"new-{asked++}", "keyed", ""));
                var run = await client.SubmitAsync(plan, cancellationToken: Cancel);
                (await client.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("completed");
            }
        } while (!going.IsCompleted);
        await going;
    }

    private static RunClient Client(string database) =>
        new ServiceCollection().AddCoordinationClient(database).BuildServiceProvider().GetRequiredService<RunClient>();

    private Task<WebApplication> HostAsync(bool onlyTeams) =>
        StartAsync(
            Part.Services,
            backbone =>
                backbone
                    .UseRabbitMq(shared.Hosts.ToString())
                    .UsePostgres(shared.Database, store => store.PasswordFile = shared.PasswordFile)
                    .Guard(guard => guard.OnlyTeams = onlyTeams)
        );

    private Task<WebApplication> AgentsAsync(Part part) =>
        StartAsync(part, backbone => backbone.UseRabbitMq(shared.Agents.ToString()).UsePostgres(shared.OldDatabase));

    /// <summary>Makes a team of the program's agents and starts it with the new logins before the old one ends.</summary>
    private async Task MoveAsync(WebApplication program, Part part, string team, string agents)
    {
        var login = await TeamAsync(team, agents);
        await StartAsync(part, backbone => backbone.UseRabbitMq(login.Broker).UsePostgres(login.Database));
        await program.StopAsync(Cancel);
    }

    private async Task<(string Broker, string Database)> TeamAsync(string name, string agents)
    {
        var rabbit = await TestServers.Rabbit(Cancel);
        var management = new UriBuilder(rabbit.Management)
        {
            UserName = rabbit.Amqp.UserInfo.Split(':')[0],
            Password = rabbit.Amqp.UserInfo.Split(':')[1],
        };
        var made = (await TypeAsync($"teams add {name}-{mark} {agents} --management {management.Uri} --json")).Json;
        var (login, passwords) = (made.GetProperty("login").GetString()!, made.GetProperty("passwords"));
        return (
            new UriBuilder(database.Broker) { UserName = login, Password = passwords.GetProperty("broker").GetString() }.Uri.ToString(),
            new NpgsqlConnectionStringBuilder(database.Address)
            {
                Username = login,
                Password = passwords.GetProperty("database").GetString(),
            }.ConnectionString
        );
    }

    private async Task<WebApplication> StartAsync(Part part, Func<CoordinationBuilder, CoordinationBuilder> on)
    {
        var program = Installation.Build(
            on,
            part,
            bank,
            new Pace(notes: null),
            workers => workers.PollInterval = TimeSpan.FromMilliseconds(100)
        );
        programs.Push(program);
        await program.StartAsync(Cancel);
        return program;
    }

    /// <summary>What the page says of agents that share their logins.</summary>
    private static async Task<string?> WarningAsync(WebApplication host)
    {
        using var monitor = new HttpClient { BaseAddress = new Uri(host.Urls.First()) };
        var me = await monitor.GetFromJsonAsync<JsonElement>("/coordination/api/v1/me", Cancel);
        return me.TryGetProperty("openDoor", out var warning) ? warning.GetString() : null;
    }

    private async Task<Typed> TypeAsync(string words)
    {
        var typed = await Typed.RunAsync(
            $"coordination {words}",
            new Dictionary<string, string?>
            {
                ["Coordination__Database"] = database.Address,
                ["Coordination__Broker"] = database.Broker.ToString(),
            },
            cancellationToken: Cancel
        );
        typed.ExitCode.ShouldBe(0, typed.Out + typed.Error);
        return typed;
    }
}
