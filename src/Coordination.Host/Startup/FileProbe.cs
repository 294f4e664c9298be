using Coordination.Host.CommandLine;
using Coordination.Host.Settings;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Microsoft.Data.Sqlite;

namespace Coordination.Host.Startup;

/// <summary>Checks that a SQLite file has the tables that commands need, without changing it.</summary>
internal static class FileProbe
{
    private const int ReadOnly = 8;
    private const int CannotOpen = 14;
    private const int NotADatabase = 26;

    /// <exception cref="CommandFailure">The file cannot be used; the message names the cause.</exception>
    public static async Task CheckAsync(string file, IServiceProvider services, CancellationToken cancellationToken)
    {
        if (!File.Exists(file))
        {
            throw new CommandFailure(
                ExitCode.Usage,
                (Directory.Exists(file) ? $"{file} is a folder." : $"The file {file} does not exist.")
                    + $" Set {SettingNames.Database} (--database) to the file that the application passes to UseSqlite."
            );
        }
        try
        {
            if (await IsReadOnlyAsync(file, cancellationToken))
                throw NotWritable(file);
            if (await services.GetRequiredService<SchemaMigrator>().PendingAsync(cancellationToken) is { Count: > 0 } pending)
                throw await ExplainAsync(file, pending, services.GetRequiredService<StoreDatabase>(), cancellationToken);
        }
        catch (SqliteException error) when (error.SqliteErrorCode == NotADatabase)
        {
            throw new CommandFailure(ExitCode.Usage, $"{file} is not a SQLite database.", inner: error);
        }
        catch (SqliteException error) when (error.SqliteErrorCode is ReadOnly or CannotOpen)
        {
            throw NotWritable(file);
        }
    }

    /// <summary>Asks before the first read, which would create journal files that belong to this user and lock the application out.</summary>
    private static async Task<bool> IsReadOnlyAsync(string file, CancellationToken cancellationToken)
    {
        var address = new SqliteConnectionStringBuilder
        {
            DataSource = file,
            Mode = SqliteOpenMode.ReadWrite,
            Pooling = false,
        };
        await using var connection = new SqliteConnection(address.ConnectionString);
        await connection.OpenAsync(cancellationToken);
        return SQLitePCL.raw.sqlite3_db_readonly(connection.Handle, "main") == 1;
    }

    private static CommandFailure NotWritable(string file) =>
        new(
            ExitCode.Usage,
            $"This user may not write {file} or its folder, which SQLite needs even to read. Run the command as the application's user."
        );

    private static async Task<CommandFailure> ExplainAsync(
        string file,
        IReadOnlyList<SchemaStep> pending,
        StoreDatabase database,
        CancellationToken cancellationToken
    )
    {
        if (!await HasAsync(SchemaModule.Messaging))
            return new(ExitCode.Usage, $"{file} is not a Coordination database: it has none of the tables.");
        return new(
            ExitCode.PendingMigrations,
            await HasAsync(RunsDbContext.Module)
                ? $"{file} is older than this command: {pending.Count} migration(s) are missing, the first is {pending[0].Module}/{pending[0].Migration}. "
                    + "Use the command of the application's version, or upgrade the application and start it."
                : $"{file} has no tables of runs, which commands need for their views and the audit log. Its application does not call AddRuns().",
            [.. pending]
        );

        async Task<bool> HasAsync(string module) =>
            (await database.AppliedAsync(SchemaModule.HistoryTable(module), cancellationToken)).Count > 0;
    }
}
