using System.Data.Common;
using Coordination.Persistence;
using Npgsql;

namespace Coordination.Operations;

/// <summary>The link on PostgreSQL. The process whose session holds an advisory lock maintains the run list, and uses that session for it.</summary>
internal sealed class PostgresLink : IProjectionLink
{
    // An arbitrary key, shared by all versions of this program.
    private const long Lock = 0x6D6F6E69746F72; // "monitor"
    private readonly NpgsqlConnection connection;

    private PostgresLink(NpgsqlConnection connection, SqlDialect dialect) => (this.connection, Dialect) = (connection, dialect);

    public SqlDialect Dialect { get; }

    /// <summary>Creates a pool with one connection, for the session that maintains the list.</summary>
    public static NpgsqlDataSource Pool(PostgresStoreOptions postgres)
    {
        var builder = new NpgsqlDataSourceBuilder(postgres.ConnectionString);
        var settings = builder.ConnectionStringBuilder;
        settings.ApplicationName = "coordination-monitor-list";
        settings.MinPoolSize = 0;
        settings.MaxPoolSize = 1;
        settings.MaxAutoPrepare = 30;
        settings.AutoPrepareMinUsages = 2;
        settings.CommandTimeout = 30;
        if (settings.Host?.Contains(',', StringComparison.Ordinal) is true)
            settings.TargetSessionAttributes = "primary";
        // Commits are asynchronous. Lock waits are short, because only this session and erasures write the list's rows.
        settings.Options = $"{settings.Options} -c synchronous_commit=off -c lock_timeout=2000 -c statement_timeout=20000".Trim();
        NewestPrimary.Guard(builder, postgres);
        postgres.Prepare(builder);
        return Detached.Invoke(builder.Build);
    }

    /// <summary>Returns null if another process maintains the list, or the session is read-only: a standby would grant the lock too.</summary>
    public static async Task<PostgresLink?> TryOpenAsync(NpgsqlDataSource pool, SqlDialect dialect, CancellationToken cancellationToken)
    {
        var session = await new PostgresPool(pool).OpenAsync(cancellationToken);
        try
        {
            await using var command = new NpgsqlCommand(
                "SELECT CASE WHEN current_setting('transaction_read_only') = 'off' THEN pg_try_advisory_lock($1) END",
                session
            );
            command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = Lock });
            if (await command.ExecuteScalarAsync(cancellationToken) is true)
                return new PostgresLink(session, dialect);
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
        await session.DisposeAsync();
        return null;
    }

    public async Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    )
    {
        await using var command = connection.CreateCommand();
        statement.BindTo(command);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(read(reader));
        return rows;
    }

    public async Task WriteAsync(IReadOnlyList<Statement> statements, CancellationToken cancellationToken)
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await using var batch = new NpgsqlBatch(connection, transaction);
        foreach (var statement in statements)
            batch.BatchCommands.Add(statement.ToBatchCommand());
        await batch.ExecuteNonQueryAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // The pool keeps the session open, so the lock must be released explicitly.
            await using var command = new NpgsqlCommand("SELECT pg_advisory_unlock($1)", connection);
            command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = Lock });
            await command.ExecuteNonQueryAsync(CancellationToken.None);
        }
        catch (DbException)
        {
            // The session is broken, which has released the lock.
        }
        catch (InvalidOperationException)
        {
            // As above: the connection is closed.
        }
        await connection.DisposeAsync();
    }
}
