using System.Data.Common;
using Npgsql;

namespace Coordination.Store;

/// <summary>Checks that a connection of the application leads to the store's database. Their addresses may differ: one may go through a pooler.</summary>
internal sealed class SameDatabase(IUnitOfWorkFactory store, string connectionString)
{
    // The start time distinguishes a server from its standbys and copies, and every role may read it.
    private static readonly Statement Identify = new(
        "SELECT pg_catalog.current_database() || '@' || CAST(extract(epoch FROM pg_catalog.pg_postmaster_start_time()) AS text)"
    );

    private readonly string address = AddressOf(connectionString);
    private volatile string? identity;

    /// <exception cref="InvalidOperationException">The connection leads to another database.</exception>
    public async Task CheckAsync(NpgsqlConnection connection, ICallerTransaction transaction, CancellationToken cancellationToken)
    {
        // Avoid a second connection in the usual case: callers that hold the whole pool would wait for it in vain.
        var other = AddressOf(connection.ConnectionString);
        if (other == address)
        {
            return;
        }

        var theirs = (await transaction.QueryAsync(Identify, Read, cancellationToken).ConfigureAwait(false))[0];
        if (theirs == identity)
        {
            return;
        }

        // Not known yet, or the server has restarted.
        var ours = (await store.QueryAsync(Identify, Read, cancellationToken).ConfigureAwait(false))[0];
        identity = ours;
        if (theirs != ours)
        {
            throw TransactionRefusal.OtherDatabase(other, address);
        }
    }

    private static string Read(DbDataReader row) => row.GetString(0);

    public static string AddressOf(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        return $"{settings.Database ?? settings.Username} on {settings.Host}, port {settings.Port}";
    }
}
