using System.Data;
using System.Data.Common;
using Npgsql;

namespace Coordination.Store;

/// <summary>Makes units of work on PostgreSQL and runs single statements.</summary>
internal sealed class PostgresStore(
    PostgresConnections connections,
    PostgresStoreOptions options,
    CommitAnnouncer announcer,
    Func<IEarlyHandOver?> early,
    TimeProvider clock
) : IUnitOfWorkFactory, IJoinsTransactions
{
    private const int MaxAttempts = 3;

    // Resolved lazily, because the endpoints depend on the store.
    private readonly Lazy<IEarlyHandOver?> early = new(early);
    private SameDatabase? sameDatabase;

    public PostgresConnections Connections => connections;

    public PostgresStoreOptions Options => options;

    public SqlDialect Dialect { get; } =
        new PostgresDialect(options.Embedded, new NpgsqlConnectionStringBuilder(options.ConnectionString).Username);

    /// <summary>
    /// Limits the units of work that hold a connection while a handler runs to half the pool. Their queries outside the transaction and the
    /// group commits use the other half. Without this limit, they could hold every connection and deadlock waiting for another.
    /// </summary>
    public SemaphoreSlim OwnTransactions { get; } = new(Math.Max(1, connections.Most / 2));

    public IEarlyHandOver? Early => early.Value;

    public TimeProvider Clock => clock;

    public PostgresGroups Groups { get; } = new(connections, options, clock);

    public IUnitOfWork Create(InboxKey? inbox = null, bool alone = false) => new PostgresUnitOfWork(this, inbox, alone);

    public void Together<T>(IReadOnlyList<T> items, Action<T> start) => Groups.Start(items, start);

    public async Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await QueryOnceAsync(statement, read, cancellationToken).ConfigureAwait(false);
            }
            catch (PostgresException lost) when (lost.SqlState == PostgresErrorCodes.DeadlockDetected && attempt < MaxAttempts)
            {
                // Even a read can lose a deadlock, to a command that changes a table's policies. The statement was its own transaction and has rolled back.
            }
        }
    }

    private Task<IReadOnlyList<T>> QueryOnceAsync<T>(Statement statement, Func<DbDataReader, T> read, CancellationToken cancellationToken)
    {
        var isAnswered = false;
        // Only a statement that returns rows is answered before its commit.
        bool IsUncommitted() => !isAnswered && statement.Text.StartsWith("SELECT", StringComparison.OrdinalIgnoreCase);
        return statement.IsFrequent
            ? connections.ReadOnLaneAsync(SendAsync, IsUncommitted, cancellationToken)
            : connections.UseAsync(SendAsync, IsUncommitted, cancellationToken);

        async Task<IReadOnlyList<T>> SendAsync(NpgsqlConnection connection)
        {
            await using var command = connection.CreateCommand();
            statement.BindTo(command);
            await using var reader = await command
                .ExecuteReaderAsync(cancellationToken)
                .OrForgottenBy(connection)
                .OrExplained(Dialect)
                .ConfigureAwait(false);
            isAnswered = true;
            var rows = new List<T>();
            while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                rows.Add(read(reader));
            }

            return rows;
        }
    }

    public async Task<int> ExecuteAsync(Statement statement, CancellationToken cancellationToken = default)
    {
        var affected = await connections.UseAsync(SendAsync, static () => false, cancellationToken).ConfigureAwait(false);
        return affected == 0 && statement.MustAffect is { } guard ? throw new GuardFailedException(guard) : affected;

        async Task<int> SendAsync(NpgsqlConnection connection)
        {
            await using var command = connection.CreateCommand();
            statement.BindTo(command);
            return await command
                .ExecuteNonQueryAsync(cancellationToken)
                .OrForgottenBy(connection)
                .OrExplained(Dialect)
                .ConfigureAwait(false);
        }
    }

    public async Task<ICallerTransaction> JoinAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        var postgres = connection as NpgsqlConnection ?? throw TransactionRefusal.OtherProvider(connection, "Npgsql");
        if (postgres.State is ConnectionState.Closed or ConnectionState.Broken)
        {
            throw TransactionRefusal.NotOpen();
        }

        var transaction = new PostgresCallerTransaction(postgres);
        sameDatabase ??= new SameDatabase(this, connections.ConnectionString);
        await sameDatabase.CheckAsync(postgres, transaction, cancellationToken).ConfigureAwait(false);
        return transaction;
    }

    public void Announce(PendingChanges changes, IReadOnlyList<long> ids, IReadOnlyList<long> older) =>
        announcer.Announce(changes, ids, older);

    public static NpgsqlDataSource CreateDataSource(PostgresStoreOptions options, bool forApplication = false)
    {
        var builder = new NpgsqlDataSourceBuilder(options.ConnectionString);
        var settings = builder.ConnectionStringBuilder;

        // Tells which guard of a batch failed.
        settings.IncludeFailedBatchedCommand = true;

        // ShouldSerialize says what was given; ContainsKey is true for every keyword there is.
        if (!settings.ShouldSerialize("Max Auto Prepare"))
        {
            settings.MaxAutoPrepare = 200;
            settings.AutoPrepareMinUsages = 2;
        }

        if (!settings.ShouldSerialize("No Reset On Close"))
        {
            settings.NoResetOnClose = true;
        }

        if (!settings.ShouldSerialize("Application Name"))
        {
            settings.ApplicationName = "coordination";
        }

        var (source, readOnly) = (default(NpgsqlDataSource), new ReadOnlySessions());
        NewestPrimary.Guard(builder, options, PrepareAsync);
        options.Prepare(builder, forApplication);
        // Detached, because the data source's timers outlive its first caller.
        source = Detached.Invoke(builder.Build);
        return source;

        async Task PrepareAsync(NpgsqlConnection connection)
        {
            await SessionLimits.SetAsync(connection).ConfigureAwait(false);
            if (forApplication && ReadOnlySessions.IsOne(connection))
            {
                readOnly.RenewLater(source!);
            }
        }
    }
}
