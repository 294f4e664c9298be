using System.Data.Common;
using System.Globalization;
using System.Text;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using RabbitMQ.Client;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The stored data in a database of its own, with what a test needs to change it before today's code sees it.</summary>
internal abstract class StoredDatabase : IAsyncDisposable
{
    public abstract StoredWork Work { get; }

    /// <summary>Lets today's program use it.</summary>
    public abstract CoordinationBuilder Use(CoordinationBuilder backbone);

    public abstract Task<DbConnection> OpenAsync();

    /// <summary>Rows that are never changed can be, until this is disposed.</summary>
    public abstract Task<IAsyncDisposable> UnguardAsync(DbConnection connection);

    /// <summary>Every column that holds a moment, as <c>table.column</c>.</summary>
    public abstract Task<IReadOnlyList<string>> MomentsAsync();

    /// <summary>Brings back what was on its way. The services run.</summary>
    public abstract Task SendQueuedAsync(long seconds);

    public abstract string Table(string name);
    public abstract string RowText { get; }
    public abstract string IsRow { get; }
    public abstract string Later(string column, long seconds);
    public abstract ValueTask DisposeAsync();
}

internal sealed class StoredSqlite : StoredDatabase
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-stored-");

    public StoredSqlite() => File.WriteAllBytes(Place, StoredFiles.Unpack("sqlite.db.gz"));

    private string Place => Path.Combine(folder.FullName, "coordination.db");

    public override StoredWork Work { get; } = StoredFiles.Work("sqlite.json");
    public override string RowText => "CAST(rowid AS TEXT)";
    public override string IsRow => "rowid = CAST(@row AS INTEGER)";

    public override CoordinationBuilder Use(CoordinationBuilder backbone) => backbone.UseInMemory().UseSqlite(Place);

    public override async Task<DbConnection> OpenAsync()
    {
        var connection = new SqliteConnection($"Data Source={Place};Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    public override async Task<IAsyncDisposable> UnguardAsync(DbConnection connection)
    {
        var triggers = await connection.QueryAsync(
            "SELECT name, sql FROM sqlite_master WHERE type = 'trigger'",
            row => (Name: row.GetString(0), Sql: row.GetString(1))
        );
        foreach (var trigger in triggers)
            await connection.ExecuteAsync($"DROP TRIGGER {trigger.Name}");
        return new Guards(connection, string.Join(";\n", triggers.Select(trigger => trigger.Sql)));
    }

    /// <summary>By their names: SQLite has no type for them.</summary>
    public override async Task<IReadOnlyList<string>> MomentsAsync()
    {
        await using var connection = await OpenAsync();
        return await connection.QueryAsync(
            """
            SELECT t.name || '.' || c.name FROM sqlite_master AS t, pragma_table_info(t.name) AS c
            WHERE t.type = 'table' AND c.type = 'INTEGER' AND (c.name = 'at' OR c.name LIKE '%\_at' ESCAPE '\' OR c.name LIKE '%\_until' ESCAPE '\')
            """,
            row => row.GetString(0)
        );
    }

    public override Task SendQueuedAsync(long seconds) => Task.CompletedTask;

    public override string Table(string name) => name;

    public override string Later(string column, long seconds) => $"{column} + {seconds.ToString(CultureInfo.InvariantCulture)} * 1000000";

    public override ValueTask DisposeAsync()
    {
        SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    private sealed class Guards(DbConnection connection, string triggers) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await connection.ExecuteAsync(triggers);
    }
}

internal sealed class StoredPostgres : StoredDatabase
{
    private static readonly Lazy<Task<string>> Loaded = new(LoadAsync);

    private StoredPostgres(string address, Uri broker) => (Address, Broker) = (address, broker);

    public string Address { get; }

    /// <summary>A virtual host of its own.</summary>
    public Uri Broker { get; }

    public override StoredWork Work { get; } = StoredFiles.Work("postgres.json");
    public override string RowText => "ctid::text";
    public override string IsRow => "ctid = @row::tid";

    public static async Task<StoredPostgres> CopyAsync(CancellationToken cancellationToken)
    {
        var rabbit = TestServers.Rabbit(cancellationToken);
        var loaded = await Loaded.Value.WaitAsync(cancellationToken);
        var copy = await (await TestServers.Postgres(cancellationToken)).NewDatabaseAsync(loaded, cancellationToken);
        return new StoredPostgres(copy, await (await rabbit).NewVirtualHostAsync(cancellationToken));
    }

    /// <summary>Once: each test has a copy.</summary>
    private static async Task<string> LoadAsync()
    {
        var database = await (await TestServers.Postgres(CancellationToken.None)).NewDatabaseAsync();
        // The dump sets the session's search path: a pool must not see it again.
        await using var connection = new NpgsqlConnection(database + ";Pooling=false");
        await connection.OpenAsync();
        var dump = Encoding.UTF8.GetString(StoredFiles.Unpack("postgres.sql.gz"));
        // A setting that pg_dump 17 writes and older servers do not know.
        await connection.ExecuteAsync(dump.Replace("SET transaction_timeout = 0;", "", StringComparison.Ordinal));
        return database;
    }

    public override CoordinationBuilder Use(CoordinationBuilder backbone) => backbone.UseRabbitMq(Broker.ToString()).UsePostgres(Address);

    public override async Task<DbConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection(Address + ";Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    public override async Task<IAsyncDisposable> UnguardAsync(DbConnection connection)
    {
        // For this session, which ends with its use.
        await connection.ExecuteAsync("SET session_replication_role = replica");
        return connection;
    }

    public override async Task<IReadOnlyList<string>> MomentsAsync()
    {
        await using var connection = await OpenAsync();
        return await connection.QueryAsync(
            """
            SELECT c.relname || '.' || a.attname FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid
            WHERE c.relnamespace = 'coordination'::regnamespace AND c.relkind IN ('r', 'p') AND NOT c.relispartition
              AND a.atttypid = 'timestamptz'::regtype AND NOT a.attisdropped
            """,
            row => row.GetString(0)
        );
    }

    public override async Task SendQueuedAsync(long seconds)
    {
        await using var connection = await new ConnectionFactory { Uri = Broker }.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync(new CreateChannelOptions(true, true));
        foreach (var message in Work.Queued)
        {
            var properties = new BasicProperties
            {
                Persistent = true,
                MessageId = message.MessageId,
                CorrelationId = message.CorrelationId,
                ContentType = message.ContentType,
                UserId = message.HasUser ? Broker.UserInfo.Split(':')[0] : null,
                Headers = message.Headers.ToDictionary(h => h.Key, object? (h) => Clock.Moved(h.Value, seconds), StringComparer.Ordinal),
            };
            var body = Encoding.UTF8.GetBytes(Clock.Moved(message.Body, seconds));
            // Refused until the program has made the queue.
            await Eventually.Until(
                async () =>
                {
                    await channel.BasicPublishAsync("", message.Queue, mandatory: true, properties, body);
                    return true;
                },
                TimeSpan.FromSeconds(30),
                $"the queue {message.Queue}"
            );
        }
    }

    public override string Table(string name) => "coordination." + name;

    public override string Later(string column, long seconds) =>
        $"{column} + make_interval(secs => {seconds.ToString(CultureInfo.InvariantCulture)})";

    public override ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
