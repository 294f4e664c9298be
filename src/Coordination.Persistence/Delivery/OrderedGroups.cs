namespace Coordination.Persistence;

/// <summary>
/// Tracks which row of each ordered group is next. A group's rows are sent one at a time, each after the previous one is confirmed. Groups do not wait for each other.
/// </summary>
internal sealed class OrderedGroups
{
    private readonly Lock gate = new();
    private readonly Dictionary<Guid, Queue<OutboxRow>> groups = [];

    /// <summary>Returns true if the row is first in its group and can be sent now. Otherwise it queues the row.</summary>
    public bool Enter(OutboxRow row)
    {
        var group = row.Message.GroupId!.Value;
        lock (gate)
        {
            if (groups.TryGetValue(group, out var waiting))
            {
                waiting.Enqueue(row);
                return false;
            }

            groups.Add(group, new Queue<OutboxRow>(0));
            return true;
        }
    }

    /// <summary>Records that the group's first row was sent, and returns the next row to send, if any.</summary>
    public OutboxRow? Left(Guid group)
    {
        lock (gate)
        {
            if (groups[group].TryDequeue(out var next))
            {
                return next;
            }

            groups.Remove(group);
            return null;
        }
    }

    /// <summary>
    /// Returns the rows queued behind a first row that could not be sent, because they must not overtake it. They are released under the lock,
    /// so that no new row can enter the group and consider them in flight.
    /// </summary>
    public IReadOnlyList<OutboxRow> Stuck(Guid group, Action<long> letGo)
    {
        lock (gate)
        {
            groups.Remove(group, out var waiting);
            OutboxRow[] behind = [.. waiting ?? []];
            foreach (var row in behind)
            {
                letGo(row.Id);
            }

            return behind;
        }
    }
}
