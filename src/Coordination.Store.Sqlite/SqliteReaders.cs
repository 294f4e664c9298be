using System.Data.Common;

namespace Coordination.Store.Sqlite;

/// <summary>Reads committed data concurrently with the writer. It pools a few connections, because preparing a query costs more than running it.</summary>
internal sealed class SqliteReaders(SqliteStoreOptions options) : IDisposable
{
    private const int MaxIdle = 4;
    private readonly Lock gate = new();
    private readonly Stack<PreparedCommands> idle = new();
    private bool closed;

    public List<T> Query<T>(Statement statement, Func<DbDataReader, T> read)
    {
        var commands = Take() ?? Open();
        var isKept = false;
        try
        {
            var rows = new List<T>();
            using (var reader = commands.For(statement, transaction: null).ExecuteReader())
            {
                while (reader.Read())
                {
                    rows.Add(read(reader));
                }
            }

            isKept = Keep(commands);
            return rows;
        }
        finally
        {
            if (!isKept)
            {
                commands.Dispose();
                if (Volatile.Read(ref closed))
                {
                    SqliteConnections.ClosePooled(options);
                }
            }
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            closed = true;
        }

        while (Take() is { } commands)
        {
            commands.Dispose();
        }

        SqliteConnections.ClosePooled(options);
    }

    private PreparedCommands? Take()
    {
        lock (gate)
        {
            return idle.TryPop(out var commands) ? commands : null;
        }
    }

    private bool Keep(PreparedCommands commands)
    {
        lock (gate)
        {
            if (closed || idle.Count >= MaxIdle)
            {
                return false;
            }

            idle.Push(commands);
            return true;
        }
    }

    private PreparedCommands Open()
    {
        var connection = SqliteConnections.Open(options);
        options.Opened?.Invoke(connection);
        return new PreparedCommands(connection);
    }
}
