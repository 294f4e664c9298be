using System.Data.Common;
using System.Net.Sockets;
using Npgsql;

namespace Coordination.Store;

/// <summary>Recognizes failures that mean the database is unavailable or overloaded, so that a later retry can succeed.</summary>
internal static class Outage
{
    // Npgsql's message text, which is not localized.
    private const string NoHost = "No suitable host was found";

    public static bool Is(Exception exception) =>
        exception switch
        {
            DbException { IsTransient: true } e when e.SqlState is not ("40001" or "40P01" or "23505") => true,
            // A server-side timeout of a statement, an idle transaction or a whole transaction.
            DbException { SqlState: "57014" or "25P03" or "25P04" } => true,
            // Refused, reset or timed-out connections; the server shutting down (57P01..57P03), starting up, or a standby not promoted yet (25006).
            DbException e
                when e.SqlState is "57P01" or "57P02" or "57P03" or "53300" or "25006"
                    || (e.SqlState?.StartsWith("08", StringComparison.Ordinal) ?? false) => true,
            DbException { InnerException: SocketException or IOException or TimeoutException } => true,
            // None of several hosts was usable. There is one inner exception per host, or none if all hosts that responded were standbys.
            NpgsqlException { InnerException: AggregateException each } => each.InnerExceptions.Any(e => e is SocketException || Is(e)),
            NpgsqlException { InnerException: null } e and not PostgresException => e.Message.StartsWith(NoHost, StringComparison.Ordinal),
            // A timeout in Npgsql or while waiting for the store's connection or writer. A handler's own socket errors and timeouts are no outage.
            TimeoutException { Source: "Npgsql" or "Coordination.Store" or "Coordination.Store.Sqlite" } => true,
            _ => false,
        };
}
