using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Testing;
using Npgsql;
using RabbitMQ.Client;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Services and agents in processes of their own, on RabbitMQ and PostgreSQL. The agents run under team logins.</summary>
internal static class ServerData
{
    public static async Task MakeAsync(string release, string checkout, string folder)
    {
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(default);
        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(default);
        using var management = new HttpClient { BaseAddress = rabbit.Management };
        management.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(rabbit.Amqp.UserInfo)));

        // These come first, because a dump has the roles of all the server's teams.
        foreach (var (name, sow) in SeparateWork.Of(release, checkout, "postgres"))
        {
            var (own, broker) = (await postgres.NewDatabaseAsync(), await rabbit.NewVirtualHostAsync(default));
            var stopped = await sow(own, broker);
            (stopped with { Queued = await QueuedAsync(broker, management, atLeast: []) }).Write(Path.Combine(folder, $"{name}.json"));
            EmbeddedData.Pack(Encoding.UTF8.GetBytes(await DumpAsync(own)), Path.Combine(folder, $"{name}.sql.gz"));
        }

        var database = await postgres.NewDatabaseAsync();
        var place = Place.New();

        // The services migrate; the agents find the tables.
        var services = await Victim.StartAsync(Part.Services, place, rabbit.Amqp.ToString(), database);
        var teams = new Teams(rabbit, management, database);
        var agents = await teams.StartAsync(
            "day",
            Part.Agents | Part.Letters,
            place,
            "--agents=refund,window,parent,writer,mailer",
            $"--voters={string.Join(',', Voter.All)}"
        );
        var night = await teams.StartAsync("night", Part.Night, place, "--agents=night", $"--tenant={Teams.NightTenant}");
        var (_, submitter) = await teams.AddAsync(StoredTeam.Submitter, default);
        await teams.AddAsync("desk", default, "--for-people");
        const Part Depot = Part.Waiters | Part.Typed | Part.Bookings;
        var types = $"--agents=waiter,sleeper,versioned,{string.Join(',', TypedAgents.Types.Concat(BookingAgents.Types))}";
        var depot = await teams.AddAsync("depot", Depot, types, "--locks=account/");
        var waiters = await Victim.StartAsync(Depot, place, depot.Broker, depot.Database);
        await Tool.RunAsync(
            Path.Combine(AppContext.BaseDirectory, "coordination"),
            new() { ["Coordination__Database"] = database },
            "backends",
            "set",
            "carrier",
            "--concurrency=3"
        );
        await AnnouncedAsync(database);
        await night.KillAsync();
        await services.TellAsync(Child.BeforeDeployment);
        await services.UntilReadyAsync();
        await waiters.KillAsync();
        waiters = await Victim.StartAsync(Depot | Part.Redeployed, place, depot.Broker, depot.Database);
        await services.TellAsync(submitter);
        await services.UntilReadyAsync();
        await waiters.KillAsync();
        await services.KillAsync();

        // What is said now waits in the services' queues.
        place.Pace.GoOn();
        var queued = await QueuedAsync(rabbit.Amqp, management, atLeast: ["agent-night", "coordination-runs", "coordination-ballots"]);
        await agents.KillAsync();
        var work = StoredWork.Read(place.Work) with
        {
            Release = release,
            StoppedAt = TimeProvider.System.GetUtcNow(),
            Bank = place.Bank.Book,
            Calls = place.Bank.Calls.Lines,
            Queued = queued,
            Teams = teams.Made,
        };
        foreach (var (name, login) in new[] { ("posted", database), ("team-posted", submitter) })
        {
            await OfflineClient.PostAsync(
                work,
                name,
                services =>
                    services.AddPostgresStore(store =>
                    {
                        store.ConnectionString = login;
                        store.Grace = TimeSpan.Zero;
                    })
            );
        }
        await OfflineClient.ResumeSchedulesAsync(store => store.AddPostgresStore(options => options.ConnectionString = database));
        work.Write(Path.Combine(folder, "postgres.json"));
        EmbeddedData.Pack(Encoding.UTF8.GetBytes(await DumpAsync(database)), Path.Combine(folder, "postgres.sql.gz"));
        Directory.Delete(place.Folder, recursive: true);
    }

    private static Task AnnouncedAsync(string database) =>
        Eventually.Until(
            async () =>
            {
                await using var connection = new NpgsqlConnection(database);
                await connection.OpenAsync();
                await using var command = new NpgsqlCommand("select count(*) from coordination.agent_type", connection);
                return (long)(await command.ExecuteScalarAsync())! >= Installation.Agents.Length;
            },
            TimeSpan.FromMinutes(2),
            "the agents to announce themselves"
        );

    /// <summary>The teams' roles without passwords, then the database with its grants and policies. Rows are INSERTs; what only psql understands is left out.</summary>
    private static async Task<string> DumpAsync(string database)
    {
        var server = new NpgsqlConnectionStringBuilder(database);
        var login = new Dictionary<string, string?>
        {
            ["PGHOST"] = server.Host,
            ["PGPORT"] = $"{server.Port}",
            ["PGUSER"] = server.Username,
            ["PGPASSWORD"] = server.Password,
        };
        // The tools must be at least as new as the server, so a container is dumped with its own.
        var container =
            await TestServers.Mode(default) == ServerMode.Containers
                ? (await Tool.RunAsync("docker", [], "ps", "--quiet", $"--filter=publish={server.Port}")).Trim()
                : null;
        Task<string> RunAsync(string tool, params string[] arguments) =>
            container is null
                ? Tool.RunAsync(tool, login, arguments)
                : Tool.RunAsync(
                    "docker",
                    login,
                    ["exec", "--env=PGUSER", "--env=PGPASSWORD", container, tool, "--host=127.0.0.1", .. arguments]
                );
        var roles = await RunAsync("pg_dumpall", "--roles-only", "--no-role-passwords");
        // Only with --create does the dump hold the grants on the database itself.
        var dump = await RunAsync("pg_dump", "--no-owner", "--create", "--rows-per-insert=100", server.Database!);
        var lines = roles
            .Split('\n')
            .Where(line => line.Contains(StoredTeam.Placeholder, StringComparison.Ordinal))
            .Concat(
                dump.Split('\n').Where(line => !line.StartsWith('\\') && !line.StartsWith("CREATE DATABASE ", StringComparison.Ordinal))
            );
        return string.Join('\n', lines).Replace(server.Database!, StoredTeam.Database, StringComparison.Ordinal);
    }

    /// <summary>Every message of every queue of a virtual host, once those named have one.</summary>
    private static async Task<IReadOnlyList<QueuedMessage>> QueuedAsync(Uri broker, HttpClient management, string[] atLeast)
    {
        var factory = new ConnectionFactory { Uri = broker };
        var queues = (await management.GetFromJsonAsync<JsonElement>("api/queues"))
            .EnumerateArray()
            .Where(queue => queue.GetProperty("vhost").ValueEquals(factory.VirtualHost));
        string[] names = [.. queues.Select(queue => queue.GetProperty("name").GetString()!)];
        await using var connection = await factory.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync();
        await Eventually.Until(
            async () =>
            {
                foreach (var name in atLeast)
                {
                    if (await channel.MessageCountAsync(name) == 0)
                        return false;
                }
                return true;
            },
            TimeSpan.FromMinutes(1),
            $"messages in {string.Join(", ", atLeast)}"
        );
        var messages = new List<QueuedMessage>();
        foreach (var name in names)
        {
            while (await channel.BasicGetAsync(name, autoAck: false) is { } got)
                messages.Add(Of(name, got));
        }
        return messages;
    }

    private static QueuedMessage Of(string queue, BasicGetResult got) =>
        new()
        {
            Queue = queue,
            Body = Encoding.UTF8.GetString(got.Body.Span),
            Headers = (got.BasicProperties.Headers ?? new Dictionary<string, object?>()).ToDictionary(
                header => header.Key,
                header => header.Value is byte[] text ? Encoding.UTF8.GetString(text) : $"{header.Value}",
                StringComparer.Ordinal
            ),
            MessageId = got.BasicProperties.MessageId,
            CorrelationId = got.BasicProperties.CorrelationId,
            ContentType = got.BasicProperties.ContentType,
            HasUser = got.BasicProperties.UserId is not null,
            Team = Teams.NameOf(got.BasicProperties.UserId),
        };
}
