using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace Coordination.Store;

internal sealed class PostgresDatabase(StoreDataSource source, TimeProvider clock) : StoreDatabase
{
    // An arbitrary key, shared by all versions of this program.
    private const long MigrationLock = 0x636F6F7264; // "coord"

    // A migration that moves ten million rows takes a minute or two.
    private static readonly TimeSpan LongestMigration = TimeSpan.FromMinutes(30);

    public override bool IsPostgres => true;

    public override string Name
    {
        get
        {
            var settings = new NpgsqlConnectionStringBuilder(source.Pool.ConnectionString);
            return $"PostgreSQL database {settings.Database ?? settings.Username} on {settings.Host}";
        }
    }

    public override void Use(DbContextOptionsBuilder options, string historyTable) =>
        options.UseNpgsql(source.Pool, postgres => postgres.MigrationsHistoryTable(historyTable, ModuleDbContext.SchemaName));

    public override async Task<IReadOnlySet<string>> AppliedAsync(string historyTable, CancellationToken cancellationToken)
    {
        var applied = new HashSet<string>(StringComparer.Ordinal);
        try
        {
            await using var connection = await source.Chosen.OpenAsync(cancellationToken);
            await using var command = connection.CreateCommand();
            command.CommandText = $"SELECT \"MigrationId\" FROM {ModuleDbContext.SchemaName}.\"{historyTable}\"";
            await using var rows = await command.ExecuteReaderAsync(cancellationToken);
            while (await rows.ReadAsync(cancellationToken))
            {
                applied.Add(rows.GetString(0));
            }
        }
        catch (PostgresException missing)
            when (missing.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InvalidSchemaName)
        {
            // Nothing was ever migrated.
        }

        return applied;
    }

    public override async Task RunAsync(string statements, CancellationToken cancellationToken)
    {
        await using var connection = await source.Chosen.OpenAsync(cancellationToken);
        // During a slow statement the server does not read the rest of a long script, which would count as silence.
        PostgresSocket.Of(connection)?.Watch(false);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await using var command = new NpgsqlCommand(statements, connection, transaction) { CommandTimeout = 0 };
        await command.ExecuteNonQueryAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    /// <summary>
    /// Takes a session lock, which is released if the connection is lost. EF's own lock is not enough: it locks a module's history table, which
    /// does not exist before the first migration, and concurrent CREATE SCHEMA statements fail.
    /// </summary>
    public override async Task<IAsyncDisposable> LockForMigrationAsync(CancellationToken cancellationToken)
    {
        var connection = await source.Chosen.OpenAsync(cancellationToken);
        try
        {
            var began = clock.GetTimestamp();
            while (!await TryLockAsync(connection, cancellationToken))
            {
                if (clock.GetElapsedTime(began) > LongestMigration)
                {
                    throw new TimeoutException(
                        $"Another migration of {Name} has been under way for {LongestMigration.TotalMinutes:0} minutes, or a connection pooler holds its lock: migrate over a direct connection."
                    );
                }

                await Task.Delay(TimeSpan.FromMilliseconds(250), cancellationToken);
            }

            // The session is idle during the migration, and the lock would end with it.
            await using var stay = new NpgsqlCommand("SET idle_session_timeout = 0", connection);
            await stay.ExecuteNonQueryAsync(CancellationToken.None);
            return new Held(connection);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    private static async Task<bool> TryLockAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT pg_try_advisory_lock($1)", connection);
        command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = MigrationLock });
        return await command.ExecuteScalarAsync(cancellationToken) is true;
    }

    private sealed class Held(NpgsqlConnection connection) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await using (connection)
            {
                // Unlock explicitly, because the pool keeps the session alive.
                await using var command = new NpgsqlCommand(
                    "SELECT pg_advisory_unlock($1), set_config('idle_session_timeout', NULL, false)",
                    connection
                );
                command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = MigrationLock });
                await command.ExecuteNonQueryAsync(CancellationToken.None);
            }
        }
    }
}
