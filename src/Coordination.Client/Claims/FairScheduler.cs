using System.Collections.Concurrent;
using System.Data.Common;
using System.Globalization;
using System.Text.Json.Nodes;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Picks waiting steps: lock holders first, then by priority, then round robin over tenants and over each tenant's fairness keys, then by age. Every eighth pick
/// goes to the oldest step, so that none starves. Each process keeps its own cursors; losing them costs only order.
/// </summary>
internal sealed class FairScheduler
{
    private const int Round = 8;
    private const int MaxCursors = 1_000;

    private readonly ConcurrentDictionary<string, Cursors> types = new(StringComparer.Ordinal);

    /// <summary>Picks up to <paramref name="limit"/> rows in a transaction. A backlog with one lane takes one statement; otherwise each pick takes one.</summary>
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

    private Statement Next(string agentType, int limit, int left, (string Text, StatementParameter[] Values) take) =>
        new(
            take.Text,
            [
                ("agent", agentType, ColumnKind.Text),
                ("limit", left, ColumnKind.Int32),
                ("share", Math.Min(((limit - 1) / Round) + 1, left), ColumnKind.Int32),
                .. types.GetOrAdd(agentType, _ => new Cursors()).Parameters(),
                .. take.Values,
            ]
        );

    /// <summary>Adds the rows of a pick and advances the cursors. Returns true if other lanes may have rows too.</summary>
    private bool Note<T>(string agentType, IReadOnlyList<(T Value, Lane Lane, Picked How)> rows, List<T> picked)
    {
        picked.AddRange(rows.Select(row => row.Value));
        if (rows is not [{ How: not Picked.FromOnlyLane } first, ..])
        {
            return false;
        }

        types[agentType].Advance(first.How == Picked.Fairly ? first.Lane : null);
        return true;
    }

    private static (T Value, Lane Lane, Picked How) Read<T>(DbDataReader row, Func<DbDataReader, T> read) =>
        (read(row), ReadLane(row, row.FieldCount - 4), (Picked)row.GetInt32(row.FieldCount - 1));

    private static Lane ReadLane(DbDataReader row, int at) => new(row.GetInt32(at), row.GetString(at + 1), row.GetString(at + 2));

    /// <summary>The tenant that had the last pick in each rank, and the fairness key that had it in each rank and tenant.</summary>
    private sealed class Cursors
    {
        private readonly Lock gate = new();
        private readonly JsonObject last = [];
        private int position;

        public StatementParameter[] Parameters()
        {
            lock (gate)
            {
                return [("fair", position != Round - 1, ColumnKind.Bool), ("cursors", last.ToJsonString(), ColumnKind.Text)];
            }
        }

        public void Advance(Lane? served)
        {
            lock (gate)
            {
                position = (position + 1) % Round;
                if (served is var (number, tenant, key))
                {
                    var rank = number.ToString(CultureInfo.InvariantCulture);
                    Set($"{rank}/{tenant}", key);
                    Set(rank, tenant);
                }
            }
        }

        // An absent cursor stands at the empty name. The one that was unused for longest makes room.
        private void Set(string cursor, string name)
        {
            last.Remove(cursor);
            if (name.Length > 0)
            {
                last.Add(cursor, name);
            }

            if (last.Count > MaxCursors)
            {
                last.RemoveAt(0);
            }
        }
    }
}
