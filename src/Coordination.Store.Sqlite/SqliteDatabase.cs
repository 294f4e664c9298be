using Microsoft.EntityFrameworkCore;

namespace Coordination.Store.Sqlite;

internal sealed class SqliteDatabase(SqliteStoreOptions options, TimeProvider time) : StoreDatabase, IDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    public override bool IsPostgres => false;

    public override string Name => $"SQLite file {options.Path}";

    public override void Use(DbContextOptionsBuilder builder, string historyTable) =>
        builder
            .UseSqlite(options.ConnectionString, sqlite => sqlite.MigrationsHistoryTable(historyTable))
            .AddInterceptors(SqliteConnections.ForEfCore);

    public void Dispose() => SqliteConnections.ClosePooled(options);

    public override async Task<IReadOnlySet<string>> AppliedAsync(string historyTable, CancellationToken cancellationToken)
    {
        var applied = new HashSet<string>(StringComparer.Ordinal);
        // Opening the file would create it.
        if (!File.Exists(options.Path))
        {
            return applied;
        }

        await using var connection = SqliteConnections.Open(options);
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM sqlite_master WHERE name = $table";
        command.Parameters.AddWithValue("$table", historyTable);
        if ((long)(await command.ExecuteScalarAsync(cancellationToken))! == 0)
        {
            return applied;
        }

        command.CommandText = $"SELECT \"MigrationId\" FROM \"{historyTable}\"";
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        while (await rows.ReadAsync(cancellationToken))
        {
            applied.Add(rows.GetString(0));
        }

        return applied;
    }

    public override async Task RunAsync(string statements, CancellationToken cancellationToken)
    {
        await using var connection = SqliteConnections.Open(options);
        await using var transaction = connection.BeginTransaction();
        await using var command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = statements;
        await command.ExecuteNonQueryAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    /// <summary>
    /// Takes a lock on a file next to the database, which is released when its process dies. EF's own lock is a row that a killed process leaves
    /// behind, blocking every later migration. The holder of the file lock can safely delete that row.
    /// </summary>
    public override async Task<IAsyncDisposable> LockForMigrationAsync(CancellationToken cancellationToken)
    {
        var database = Path.GetFullPath(options.Path!);
        Directory.CreateDirectory(Path.GetDirectoryName(database)!);
        var held = await LockAsync(database + ".migrate-lock", cancellationToken);
        try
        {
            RemoveStaleLock();
            return held;
        }
        catch
        {
            await held.DisposeAsync();
            throw;
        }
    }

    private async Task<FileStream> LockAsync(string path, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException error) when (error is not (DirectoryNotFoundException or PathTooLongException or FileNotFoundException))
            {
                await Task.Delay(Poll, time, cancellationToken);
            }
        }
    }

    private void RemoveStaleLock()
    {
        using var connection = SqliteConnections.Open(options);
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM sqlite_master WHERE name = '__EFMigrationsLock'";
        if ((long)command.ExecuteScalar()! > 0)
        {
            command.CommandText = "DELETE FROM \"__EFMigrationsLock\"";
            command.ExecuteNonQuery();
        }
    }
}
