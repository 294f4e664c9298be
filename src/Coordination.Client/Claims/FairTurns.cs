using System.Collections.Concurrent;
using System.Data.Common;
using System.Globalization;
using System.Text.Json.Nodes;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Picks waiting steps: lock holders first, then by priority, then round robin over tenants and over each tenant's fairness keys, then by age. Every eighth turn
/// goes to the oldest step, so that none starves. Each process keeps its own cursors; losing them costs only order.
/// </summary>
internal sealed class FairTurns
{
    private const int Round = 8;
    private const int MostCursors = 1_000;

    private readonly ConcurrentDictionary<string, Cursors> types = new(StringComparer.Ordinal);

    /// <summary>Picks up to <paramref name="limit"/> rows. A backlog with one lane takes one statement; otherwise each turn takes one.</summary>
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
        var cursors = types.GetOrAdd(agentType, _ => new Cursors());
        var share = ((limit - 1) / Round) + 1;
        var picked = new List<T>();
        while (picked.Count < limit)
        {
            var rows = await work.QueryAsync(
                new Statement(
                    take.Text,
                    [
                        ("agent", agentType, ColumnKind.Text),
                        ("limit", limit - picked.Count, ColumnKind.Int32),
                        ("share", Math.Min(share, limit - picked.Count), ColumnKind.Int32),
                        .. cursors.Parameters(),
                        .. take.Values,
                    ]
                ),
                row => (Value: read(row), Lane: ReadLane(row, row.FieldCount - 4), How: (Picked)row.GetInt32(row.FieldCount - 1)),
                cancellationToken
            );
            picked.AddRange(rows.Select(row => row.Value));
            if (rows is not [{ How: not Picked.FromOnlyLane } first, ..])
            {
                break;
            }

            cursors.Advance(first.How == Picked.InTurn ? first.Lane : null);
        }

        return picked;
    }

    private static Lane ReadLane(DbDataReader row, int at) => new(row.GetInt32(at), row.GetString(at + 1), row.GetString(at + 2));

    /// <summary>The tenant that had the last turn in each rank, and the fairness key that had it in each rank and tenant.</summary>
    private sealed class Cursors
    {
        private readonly Lock gate = new();
        private readonly JsonObject last = [];
        private int turn;

        public StatementParameter[] Parameters()
        {
            lock (gate)
            {
                return [("fair", turn != Round - 1, ColumnKind.Bool), ("cursors", last.ToJsonString(), ColumnKind.Text)];
            }
        }

        public void Advance(Lane? served)
        {
            lock (gate)
            {
                turn = (turn + 1) % Round;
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

            if (last.Count > MostCursors)
            {
                last.RemoveAt(0);
            }
        }
    }
}
