using System.Threading.Channels;

namespace Coordination.Persistence;

/// <summary>
/// Holds ordered rows that wait for an older row of their group, which another instance or the sweep is sending. It polls briefly, because the
/// older row is usually sent within that time. After that it leaves the rows to the sweep, which sends each group in order.
/// </summary>
internal sealed class BlockedRows(
    IOutboxStore store,
    OutboxDelivery delivery,
    OutboxOptions options,
    TimeProvider clock,
    Func<OutboxRow, IReadOnlyList<long>, bool> leave,
    Action<long> leaveBehind
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);
    private readonly Channel<Blocked> arrived = Channel.CreateBounded<Blocked>(10_000);

    /// <summary>Adds a blocked row. If the buffer is full, the row is left to the sweep immediately.</summary>
    /// <param name="row">A row that was just committed.</param>
    /// <param name="older">The newest older rows of its group.</param>
    public void Add(OutboxRow row, IReadOnlyList<long> older)
    {
        if (!arrived.Writer.TryWrite(new Blocked(row, older, clock.GetTimestamp())))
        {
            leaveBehind(row.Id);
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var waiting = new List<Blocked>();
        while (await arrived.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            do
            {
                while (arrived.Reader.TryRead(out var row))
                {
                    waiting.Add(row);
                }

                await PollAsync(waiting, cancellationToken).ConfigureAwait(false);
                if (waiting.Count > 0)
                {
                    await Task.Delay(PollInterval, clock, cancellationToken).ConfigureAwait(false);
                }
            } while (waiting.Count > 0);
        }
    }

    private async Task PollAsync(List<Blocked> waiting, CancellationToken cancellationToken)
    {
        var (stuck, given) = (new HashSet<Guid>(), new HashSet<Guid>());
        var still = new List<Blocked>();
        foreach (var entry in waiting)
        {
            var group = entry.Row.Message.GroupId!.Value;
            if (given.Contains(group))
            {
                leaveBehind(entry.Row.Id);
            }
            else if (!stuck.Contains(group) && await IsFreeAsync(entry, group, cancellationToken).ConfigureAwait(false))
            {
                // If the database was slow, the grace period may end and another process may claim the row. Older rows may also fail before it is queued behind them.
                if (
                    clock.GetElapsedTime(entry.Since) > options.Lease / 2
                    || !leave(entry.Row, entry.Older.Any(delivery.IsAhead) ? entry.Older : [])
                )
                {
                    given.Add(group);
                }
            }
            else if (clock.GetElapsedTime(entry.Since) > MaxWait)
            {
                given.Add(group);
                leaveBehind(entry.Row.Id);
            }
            else
            {
                stuck.Add(group);
                still.Add(entry);
            }
        }

        waiting.Clear();
        waiting.AddRange(still);
    }

    /// <summary>Checks whether all older rows are in flight from this process, or none is pending any more.</summary>
    private async Task<bool> IsFreeAsync(Blocked entry, Guid group, CancellationToken cancellationToken) =>
        entry.Older.All(delivery.IsAhead)
        || !await delivery
            .Persistently(() => store.HasOlderAsync(group, entry.Row.Id, cancellationToken), cancellationToken)
            .ConfigureAwait(false);

    private sealed record Blocked(OutboxRow Row, IReadOnlyList<long> Older, long Since);
}
