using System.Collections.Concurrent;
using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Picks waiting steps from a table, in the order of <see cref="LaneCursors"/>. Each process keeps its own cursors for each agent type.</summary>
internal sealed class FairScheduler
{
    private readonly ConcurrentDictionary<string, LaneCursors> types = new(StringComparer.Ordinal);

    /// <summary>Picks up to <paramref name="limit"/> rows in a transaction. Each <see cref="Backlog.Pick"/> takes one statement.</summary>
    /// <param name="work">The unit of work.</param>
    /// <param name="agentType">The agent type whose steps wait.</param>
    /// <param name="limit">How many steps can start.</param>
    /// <param name="take">Starts with <see cref="Backlog.Pick"/>, removes those rows from the backlog, and ends with <see cref="Backlog.Returning"/>.</param>
    /// <param name="read">Reads the caller's columns.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async ValueTask<IReadOnlyList<T>> PickAsync<T>(
        IUnitOfWork work,
        string agentType,
        int limit,
        (string Text, StatementParameter[] Values) take,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken
    )
    {
        var picked = new List<T>();
        var isMixed = true;
        while (isMixed && picked.Count < limit)
        {
            var pick = Next(agentType, limit, limit - picked.Count, take);
            isMixed = Note(agentType, await work.QueryAsync(pick, row => Read(row, read), cancellationToken), picked);
        }

        return picked;
    }

    /// <summary>
    /// Picks in autocommit, which spares the statements that begin and end a transaction. A pick that fails does not undo those before it, so their rows
    /// are returned. Only PostgreSQL can write in a query.
    /// </summary>
    public async ValueTask<IReadOnlyList<T>> PickAsync<T>(
        IUnitOfWorkFactory units,
        string agentType,
        int limit,
        (string Text, StatementParameter[] Values) take,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken
    )
    {
        var picked = new List<T>();
        var isMixed = true;
        try
        {
            while (isMixed && picked.Count < limit)
            {
                var pick = Next(agentType, limit, limit - picked.Count, take);
                cancellationToken.ThrowIfCancellationRequested();
                // A statement that is cancelled may commit all the same, and its claims would have no attempt until their leases expire.
                isMixed = Note(agentType, await units.QueryAsync(pick, row => Read(row, read), CancellationToken.None), picked);
            }
        }
        catch (Exception) when (picked.Count > 0)
        {
            // If the cause lasts, the caller's next pick reports it.
        }

        return picked;
    }

    private Statement Next(string agentType, int limit, int left, (string Text, StatementParameter[] Values) take)
    {
        var cursors = types.GetOrAdd(agentType, _ => new LaneCursors());
        lock (cursors)
        {
            return new(
                take.Text,
                [
                    ("agent", agentType, ColumnKind.Text),
                    ("limit", left, ColumnKind.Int32),
                    ("share", Math.Min(((limit - 1) / LaneCursors.Round) + 1, left), ColumnKind.Int32),
                    ("kind", (int)cursors.Next, ColumnKind.Int32),
                    ("last_rank", cursors.LastLowerRank, ColumnKind.Int32),
                    ("cursors", cursors.ToJson(), ColumnKind.Text),
                    .. take.Values,
                ]
            );
        }
    }

    /// <summary>Adds the rows of a pick and advances the cursors. Returns true if other lanes may have rows too.</summary>
    private bool Note<T>(string agentType, IReadOnlyList<(T Value, Lane Lane, Picked How)> rows, List<T> picked)
    {
        picked.AddRange(rows.Select(row => row.Value));
        if (rows is not [{ How: not Picked.WithoutTurns } first, ..])
        {
            return false;
        }

        var cursors = types[agentType];
        lock (cursors)
        {
            cursors.Advance(first.How == Picked.Fairly ? first.Lane : null);
        }

        return true;
    }

    private static (T Value, Lane Lane, Picked How) Read<T>(DbDataReader row, Func<DbDataReader, T> read) =>
        (read(row), ReadLane(row, row.FieldCount - 4), (Picked)row.GetInt32(row.FieldCount - 1));

    private static Lane ReadLane(DbDataReader row, int at) => new(row.GetInt32(at), row.GetString(at + 1), row.GetString(at + 2));
}
