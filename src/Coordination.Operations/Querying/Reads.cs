using System.Data.Common;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Operations;

/// <summary>
/// Reads of the monitor. On PostgreSQL they have connections of their own, few, read only and with a time limit, so that no page can take a connection or hold a lock
/// that running work needs. SQLite reads beside its writer anyway.
/// </summary>
internal sealed class Reads : IQueries, IAsyncDisposable
{
    private readonly IUnitOfWorkFactory units;
    private readonly NpgsqlDataSource? own;
    private readonly PostgresPool? pool;
    private readonly TimeSpan timeout;

    /// <summary>
    /// Precedes each query in its batch, which is one transaction and one round trip. The settings end with that transaction, so they work through a
    /// transaction pooler and never reach the pooler's other clients.
    /// </summary>
    private readonly string limits;

    public Reads(IUnitOfWorkFactory units, MonitorOptions options, IOptions<PostgresStoreOptions> postgres)
    {
        (this.units, timeout) = (units, options.ReadTimeout);
        limits =
            "SELECT set_config('transaction_read_only', 'on', true), set_config('lock_timeout', '1000', true), "
            + $"set_config('statement_timeout', '{(int)options.ReadTimeout.TotalMilliseconds}', true)";
        if (!units.Dialect.IsEmbedded || postgres.Value.ConnectionString is { Length: > 0 })
            own = postgres.Value.ConnectionString is { Length: > 0 } ? Open(postgres.Value, options) : null;
        pool = own is null ? null : new PostgresPool(own);
    }

    public SqlDialect Dialect => units.Dialect;

    /// <summary>Reads values that are stored externally.</summary>
    public BodyReader Bodies =>
        field ??= new(
            Dialect,
            (statement, cancellationToken) => QueryAsync(statement, row => row.GetFieldValue<byte[]>(0), cancellationToken)
        );

    public async Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    )
    {
        if (pool is null)
            return await units.QueryAsync(statement, read, cancellationToken);
        try
        {
            return await QueryOnceAsync(statement, read, cancellationToken);
        }
        catch (PostgresException error) when (PostgresPool.MayRepeat(error, isUncommitted: true))
        {
            return await QueryOnceAsync(statement, read, cancellationToken);
        }
    }

    /// <summary>
    /// Runs a query that many requests share. It uses the store's connections, which keep its plan, and so it must be a cheap lookup that runs a
    /// bounded number of times at once.
    /// </summary>
    public async Task<IReadOnlyList<T>> QueryOftenAsync<T>(Sql query, Func<Row, T> read, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(pool is null ? Timeout.InfiniteTimeSpan : timeout);
        try
        {
            return await units.QueryAsync(query.For(Dialect) with { IsFrequent = true }, Dialect.ByName(read), limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new NpgsqlException("The database has not responded in time.", new TimeoutException());
        }
    }

    private async Task<IReadOnlyList<T>> QueryOnceAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await pool!.OpenAsync(cancellationToken);
        await using var batch = new NpgsqlBatch(connection);
        batch.BatchCommands.Add(new NpgsqlBatchCommand(limits));
        batch.BatchCommands.Add(statement.ToBatchCommand());
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        await reader.NextResultAsync(cancellationToken);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(read(reader));
        return rows;
    }

    /// <summary>The first row; null when there is none.</summary>
    public async Task<T?> FindAsync<T>(Statement statement, Func<DbDataReader, T> read, CancellationToken cancellationToken = default)
        where T : class => await QueryAsync(statement, read, cancellationToken) is [var row, ..] ? row : null;

    public async ValueTask DisposeAsync()
    {
        if (own is not null)
            await own.DisposeAsync();
    }

    private static NpgsqlDataSource Open(PostgresStoreOptions postgres, MonitorOptions options)
    {
        var builder = new NpgsqlDataSourceBuilder(postgres.ConnectionString);
        var settings = builder.ConnectionStringBuilder;
        settings.ApplicationName = "coordination-monitor";
        settings.MinPoolSize = 0;
        settings.MaxPoolSize = options.ReadConnections;
        settings.MaxAutoPrepare = 0;
        settings.Timeout = Math.Max(1, (int)options.ReadTimeout.TotalSeconds);
        settings.CommandTimeout = Math.Max(1, (int)Math.Ceiling(options.ReadTimeout.TotalSeconds) + 1);
        settings.NoResetOnClose = true;
        NewestPrimary.Guard(builder, postgres);
        postgres.Prepare(builder);
        return Detached.Invoke(builder.Build);
    }
}
