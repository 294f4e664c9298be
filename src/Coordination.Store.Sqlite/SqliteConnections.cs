using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Coordination.Store.Sqlite;

/// <summary>Opens and closes the connections to the store's file.</summary>
internal static class SqliteConnections
{
    /// <summary>Gives the connections of EF Core the settings of <see cref="Open"/>.</summary>
    public static readonly IInterceptor ForEfCore = new Interceptor();

    public static SqliteConnection Open(SqliteStoreOptions options)
    {
        var connection = new SqliteConnection(options.ConnectionString);
        try
        {
            connection.Open();
            FlushFully(connection);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Closes the pooled connections, and those in use when they end. The pool belongs to the process: Windows could not delete the file, and
    /// elsewhere the next host would get connections to a deleted one.
    /// </summary>
    public static void ClosePooled(SqliteStoreOptions options)
    {
        using var key = new SqliteConnection(options.ConnectionString);
        SqliteConnection.ClearPool(key);
    }

    /// <summary>On macOS, a plain <c>fsync</c> leaves data in the drive's cache. Readers need this too, because the last connection to close makes a checkpoint.</summary>
    private static void FlushFully(DbConnection connection)
    {
        using var pragma = connection.CreateCommand();
        pragma.CommandText = "PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON;";
        pragma.ExecuteNonQuery();
    }

    private sealed class Interceptor : DbConnectionInterceptor
    {
        public override void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData) => FlushFully(connection);

        public override Task ConnectionOpenedAsync(
            DbConnection connection,
            ConnectionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            FlushFully(connection);
            return Task.CompletedTask;
        }
    }
}
