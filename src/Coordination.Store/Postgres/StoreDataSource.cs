using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.Store;

/// <summary>The data source that the store works with: its own, or one that the application has registered after it.</summary>
internal sealed partial class StoreDataSource : IDisposable, IAsyncDisposable
{
    private const string HasSchema = """
        SELECT EXISTS (SELECT FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
          WHERE n.nspname = 'coordination' AND starts_with(c.relname, '__migrations_'))
        """;

    private readonly NpgsqlDataSource own;
    private readonly PostgresPool? applications;
    private readonly ILogger? logger;
    private PostgresPool? chosen;

    public StoreDataSource(NpgsqlDataSource own) => (this.own, chosen) = (own, new PostgresPool(own));

    /// <summary>
    /// Adopts the application's data source if it names the store's database. Releases up to 0.3 adopted any, so one that names another database is also
    /// adopted if that has the store's schema. The first connection finds that out, because the database may be unavailable at startup.
    /// </summary>
    public StoreDataSource(NpgsqlDataSource own, NpgsqlDataSource applications, ILogger logger)
    {
        (this.own, this.applications, this.logger) = (own, new PostgresPool(applications, isAdopted: true), logger);
        chosen =
            SameDatabase.AddressOf(own.ConnectionString) == SameDatabase.AddressOf(applications.ConnectionString)
                ? this.applications
                : null;
    }

    /// <summary>Blocks while the choice is being made.</summary>
    public NpgsqlDataSource Pool => Chosen.Source;

    /// <inheritdoc cref="Pool"/>
    public PostgresPool Chosen =>
        Volatile.Read(ref chosen) ?? Detached.Run(() => GetAsync(CancellationToken.None).AsTask()).GetAwaiter().GetResult();

    /// <summary>The settings of each data source that may be chosen.</summary>
    public IEnumerable<NpgsqlConnectionStringBuilder> Candidates =>
        (Volatile.Read(ref chosen) is { } known ? (NpgsqlDataSource[])[known.Source] : [own, applications!.Source]).Select(
            source => new NpgsqlConnectionStringBuilder(source.ConnectionString)
        );

    public async ValueTask<PostgresPool> GetAsync(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref chosen) is { } known)
        {
            return known;
        }

        await using var connection = await applications!.OpenAsync(cancellationToken).ConfigureAwait(false);
        await using var command = new NpgsqlCommand(HasSchema, connection);
        var adopts = await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) is true;
        if (Interlocked.CompareExchange(ref chosen, adopts ? applications : new PostgresPool(own), null) is null && adopts)
        {
            Adopted(logger!, SameDatabase.AddressOf(applications.Source.ConnectionString), SameDatabase.AddressOf(own.ConnectionString));
        }

        return chosen;
    }

    public void Dispose()
    {
        chosen?.Lanes?.Dispose();
        own.Dispose();
    }

    public ValueTask DisposeAsync()
    {
        chosen?.Lanes?.Dispose();
        return own.DisposeAsync();
    }

    [LoggerMessage(
        7810,
        LogLevel.Warning,
        "The store uses the application's NpgsqlDataSource ({Adopted}), which has its schema, and not its own connection string ({Configured}). "
            + "Correct the connection string, or call Isolate() in AddCoordination to use it"
    )]
    private static partial void Adopted(ILogger logger, string adopted, string configured);
}
