using DotNet.Testcontainers.Builders;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Testcontainers.PostgreSql;

namespace Coordination.Testing;

/// <summary>A PostgreSQL server for tests. Give each test a database of its own: <see cref="NewDatabaseAsync"/>.</summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);
    private const string Installation = "coordination_installation";
    private readonly IServerNode? node;
    private readonly bool shared;
    private readonly Lazy<Task<bool>> hasInstallation;

    private PostgresServer(IServerNode? node, bool shared, string connectionString)
    {
        this.node = node;
        this.shared = shared;
        ConnectionString = connectionString;
        hasInstallation = new(HasInstallationAsync);
    }

    /// <summary>The database "postgres", as its superuser.</summary>
    public string ConnectionString { get; }

    /// <summary>A new database that nobody else uses; returns its connection string.</summary>
    /// <param name="template">A database to copy, by name or by connection string. Connections to it are closed first.</param>
    /// <param name="ct">Cancels.</param>
    public async Task<string> NewDatabaseAsync(string? template = null, CancellationToken ct = default)
    {
        var name = $"test_{ResourceNames.Next()}";
        await using var connection = new NpgsqlConnection(ConnectionString);
        await connection.OpenAsync(ct);
        if (template is null)
        {
            await ExecuteAsync(connection, $"create database {name}", ct);
        }
        else
        {
            var original = template.Contains('=', StringComparison.Ordinal)
                ? new NpgsqlConnectionStringBuilder(template).Database!
                : template;
            var end =
                $"select pg_terminate_backend(pid) from pg_stat_activity where datname = '{original.Replace("'", "''", StringComparison.Ordinal)}'";
            // File by file takes a third of the processor time that page by page takes; before PostgreSQL 15 there is no choice.
            var strategy = connection.PostgreSqlVersion.Major >= 15 ? " strategy file_copy" : "";
            var copy = $"create database {name} template \"{original.Replace("\"", "\"\"", StringComparison.Ordinal)}\"{strategy}";
            // A pool's idle connection to the template would forbid the copy; one that is just ending still counts.
            await Eventually.Until(
                async () =>
                {
                    await ExecuteAsync(connection, end, ct);
                    await ExecuteAsync(connection, copy, ct);
                    return true;
                },
                TimeSpan.FromSeconds(10),
                $"a copy of the database {original}",
                ct
            );
        }
        var settings = new NpgsqlConnectionStringBuilder(ConnectionString)
        {
            Database = name,
            MaxPoolSize = 30,
            Pooling = true,
            IncludeErrorDetail = true,
        };
        if (shared)
        {
            // Pools shrink soon, because hundreds of databases share one server's connections. Most tests end before
            // that, because a new connection must plan every statement again.
            settings.ConnectionIdleLifetime = 15;
            settings.ConnectionPruningInterval = 2;
        }
        return settings.ConnectionString;
    }

    /// <summary>
    /// A new database for a program of the product. In a test run it has all tables already, as a copy of one in which they were made once; elsewhere it is empty. Either way
    /// the program makes what is missing.
    /// </summary>
    public async Task<string> NewInstallationAsync(CancellationToken ct = default) =>
        await NewDatabaseAsync(await hasInstallation.Value.WaitAsync(ct) ? Installation : null, ct);

    /// <summary>Makes the database that <see cref="NewInstallationAsync"/> copies.</summary>
    public async Task InstallAsync(Func<string, Task> migrate, CancellationToken ct)
    {
        await UninstallAsync(ct);
        await using (var connection = new NpgsqlConnection(ConnectionString))
        {
            await connection.OpenAsync(ct);
            await ExecuteAsync(connection, $"create database {Installation}", ct);
        }
        await migrate(new NpgsqlConnectionStringBuilder(ConnectionString) { Database = Installation }.ConnectionString);
    }

    /// <summary>Drops that database, on a server that outlives the test run.</summary>
    internal async Task UninstallAsync(CancellationToken ct)
    {
        await using var connection = new NpgsqlConnection(ConnectionString);
        await connection.OpenAsync(ct);
        await ExecuteAsync(connection, $"drop database if exists {Installation} with (force)", ct);
    }

    /// <summary>What the server says it is, for example <c>17.2</c>.</summary>
    public async Task<string> VersionAsync(CancellationToken ct = default)
    {
        await using var connection = new NpgsqlConnection(ConnectionString);
        await connection.OpenAsync(ct);
        return connection.PostgreSqlVersion.ToString();
    }

    /// <summary>Drops the databases whose <see cref="ResourceNames"/> begin with the owner.</summary>
    internal async Task RemoveDatabasesAsync(string owner, CancellationToken ct)
    {
        await using var connection = new NpgsqlConnection(ConnectionString);
        await connection.OpenAsync(ct);
        await using var list = new NpgsqlCommand(
            "select array(select datname::text from pg_database where starts_with(datname, $1))",
            connection
        );
        list.Parameters.AddWithValue($"test_{owner}");
        foreach (var name in (string[])(await list.ExecuteScalarAsync(ct))!)
            await ExecuteAsync(connection, $"drop database \"{name}\" with (force)", ct);
    }

    private async Task<bool> HasInstallationAsync()
    {
        await using var connection = new NpgsqlConnection(ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(
            $"select exists (select from pg_database where datname = '{Installation}')",
            connection
        );
        return (bool)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>Stops a dedicated server in good order: port and data are kept.</summary>
    public Task StopAsync(CancellationToken ct = default) => Dedicated.StopAsync(ct);

    /// <summary>Ends a dedicated server without warning (SIGKILL): port and what it wrote are kept.</summary>
    public Task KillAsync(CancellationToken ct = default) => Dedicated.KillAsync(ct);

    /// <summary>Starts a dedicated server again and returns when it can be used.</summary>
    public async Task StartAsync(CancellationToken ct = default)
    {
        await Dedicated.StartAsync(ct);
        await ReadyAsync(ct);
    }

    /// <summary>The server's first process, for measuring; null when it cannot be seen from here.</summary>
    public Task<int?> ProcessIdAsync(CancellationToken ct) => node?.ProcessIdAsync(ct) ?? Task.FromResult<int?>(null);

    public async ValueTask DisposeAsync()
    {
        if (node is not null)
            await node.DisposeAsync();
    }

    private IServerNode Dedicated =>
        shared
            ? throw new InvalidOperationException(
                "All tests of this process share this server. Use TestServers.StartDedicatedPostgresAsync to stop one."
            )
            : node!;

    /// <summary>Set, a durable server counts what each statement costs, which is a cost of its own.</summary>
    public const string CountStatements = "COORDINATION_TEST_STATEMENTS";

    private static string[] Statements =>
        Environment.GetEnvironmentVariable(CountStatements) is { Length: > 0 }
            ? ["-c", "shared_preload_libraries=pg_stat_statements", "-c", "pg_stat_statements.track_planning=on"]
            : [];

    // Not durable: nothing is flushed to the disk, but each commit still reaches the kernel, so it survives a kill of the server. Such a server has hundreds of
    // small databases that live for seconds: looking after each of them every minute would take a quarter of a processor.
    internal static string[] Settings(bool durable) =>
        durable
            ? ["-c", "fsync=on", "-c", "full_page_writes=on", "-c", "synchronous_commit=on", .. Statements]
            : ["-c", "fsync=off", "-c", "full_page_writes=off", "-c", "synchronous_commit=on", "-c", "autovacuum_naptime=3600"];

    // PostgreSQL plans a prepared statement five times before it reuses a plan, and most connections of a test end before that. The dedicated and the native
    // servers keep the default, and so do the tests of plans.
    private static string[] PlansOnce => ["-c", "plan_cache_mode=force_generic_plan"];

    internal static async Task<PostgresServer> StartAsync(
        ServerMode mode,
        bool shared,
        bool durable,
        CancellationToken ct,
        bool hostNetwork = false,
        NativeInstallation? installation = null
    )
    {
        const string user = "coordination";
        var password = Guid.NewGuid().ToString("N");
        var port = FreePort.Next();
        IServerNode started = mode switch
        {
            ServerMode.Containers when hostNetwork => new ContainerNode(
                OnHostNetwork(port, user, password, durable)
                    .WithCommand(shared ? PlansOnce : [])
                    .InMemoryIf(shared, "/var/lib/postgresql/data")
                    .Build()
            ),
            ServerMode.Containers => new ContainerNode(
                new PostgreSqlBuilder("postgres:17")
                    .WithLogger(NullLogger.Instance)
                    .WithUsername(user)
                    .WithPassword(password)
                    .WithDatabase("postgres")
                    .WithPortBinding(port, 5432)
                    .WithCommand(["-c", "max_connections=500", .. Settings(durable)])
                    .Build()
            ),
            _ => new NativePostgres(port, user, password, durable, installation ?? NativeInstallation.Current),
        };
        var address = $"Host=127.0.0.1;Port={port};Username={user};Password={password};Database=postgres;Pooling=false;Timeout=15";
        var server = new PostgresServer(started, shared, address);
        try
        {
            await started.StartAsync(ct);
            await server.ReadyAsync(ct);
            if (!durable)
                await server.LetInCheaplyAsync(password, ct);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Tests open thousands of connections, and each would hash the password 4,096 times. Before PostgreSQL 16 there is no choice.</summary>
    private async Task LetInCheaplyAsync(string password, CancellationToken ct)
    {
        await using var connection = new NpgsqlConnection(ConnectionString);
        await connection.OpenAsync(ct);
        if (connection.PostgreSqlVersion.Major >= 16)
            await ExecuteAsync(connection, $"set scram_iterations = 1; alter role current_user password '{password}'", ct);
    }

    // Testcontainers' own builder would wait for published ports.
    private static ContainerBuilder OnHostNetwork(int port, string user, string password, bool durable) =>
        new ContainerBuilder("postgres:17")
            .WithLogger(NullLogger.Instance)
            .WithEnvironment("POSTGRES_USER", user)
            .WithEnvironment("POSTGRES_PASSWORD", password)
            .WithEnvironment("POSTGRES_DB", "postgres")
            .WithCommand("-c", $"port={port}", "-c", "max_connections=500")
            .WithCommand(Settings(durable))
            .WithCreateParameterModifier(DockerEngine.UseHostNetwork);

    internal static async Task<PostgresServer> AttachAsync(string connectionString, CancellationToken ct)
    {
        var server = new PostgresServer(node: null, shared: true, connectionString);
        await server.ReadyAsync(ct);
        return server;
    }

    private async Task ReadyAsync(CancellationToken ct)
    {
        string? ended = null;
        await Eventually.Until(
            async () =>
            {
                ended = node?.Ended();
                if (ended is not null)
                    return true;
                await using var connection = new NpgsqlConnection(ConnectionString);
                await connection.OpenAsync(ct);
                await ExecuteAsync(connection, "select 1", ct);
                return true;
            },
            StartLimit,
            $"PostgreSQL at 127.0.0.1:{new NpgsqlConnectionStringBuilder(ConnectionString).Port} to answer a query",
            ct
        );
        if (ended is not null)
            throw new ServerUnavailableException($"PostgreSQL ended while it started. Its last lines:\n{ended}");
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql, CancellationToken ct)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(ct);
    }
}
