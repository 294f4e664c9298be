using Npgsql;

namespace Coordination.Store;

/// <summary>
/// Handles statements that fail on the client before they are sent: a value of the wrong kind, invalid Unicode or a missing parameter. Npgsql
/// may already have marked such a statement as prepared, which would make the connection's next user fail.
/// </summary>
internal static class UnsentStatements
{
    public static bool IsOne(Exception error) =>
        error is InvalidCastException or ArgumentException or NotSupportedException or FormatException or OverflowException;

    /// <summary>Awaits a command. If it failed before it was sent, clears the connection's prepared statements.</summary>
    public static async Task<T> OrForgottenBy<T>(this Task<T> sending, NpgsqlConnection connection)
    {
        try
        {
            return await sending.ConfigureAwait(false);
        }
        catch (Exception error) when (IsOne(error))
        {
            Forget(connection);
            throw;
        }
    }

    private static void Forget(NpgsqlConnection connection)
    {
        try
        {
            connection.UnprepareAll();
        }
        catch (Exception error) when (error is NpgsqlException or InvalidOperationException)
        {
            // The pool closes a connection that does not respond.
        }
    }
}
