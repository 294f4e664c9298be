using Microsoft.Data.Sqlite;

namespace Coordination.Store.Sqlite;

/// <summary>An open connection with its commands, each prepared once. For one thread at a time.</summary>
internal sealed class PreparedCommands(SqliteConnection connection) : IDisposable
{
    private const int Limit = 200;
    private readonly Dictionary<string, SqliteCommand> commands = new(StringComparer.Ordinal);

    public SqliteConnection Connection => connection;

    /// <summary>Returns the prepared command with its parameters bound. It is valid until the next call.</summary>
    public SqliteCommand For(Statement statement, SqliteTransaction? transaction)
    {
        if (!commands.TryGetValue(statement.Text, out var command))
        {
            if (commands.Count >= Limit)
            {
                Drop();
            }

            command = connection.CreateCommand();
            command.CommandText = statement.Text;
            commands.Add(statement.Text, command);
        }

        command.Transaction = transaction;
        statement.Bind(command);
        return command;
    }

    public void Dispose()
    {
        Drop();
        try
        {
            connection.Dispose();
        }
        catch (SqliteException)
        {
            // The rollback failed because the transaction had already ended. The second call has none to roll back.
            connection.Dispose();
        }
    }

    private void Drop()
    {
        foreach (var command in commands.Values)
        {
            command.Dispose();
        }

        commands.Clear();
    }
}
