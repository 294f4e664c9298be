using Coordination.Persistence;

namespace Coordination.TestHost;

/// <summary>Remembers the rows that the sweep has claimed. In the table, such a row looks like a timer that is due when its lease ends.</summary>
internal sealed class WatchedOutbox(IOutboxStore store) : IOutboxStore, IDisposable
{
    private readonly SemaphoreSlim gate = new(1, 1);
    private readonly HashSet<long> claimed = [];

    /// <summary>Reads with the ids of the claimed rows, while no row is claimed or given back.</summary>
    public async Task<T> WithClaimedAsync<T>(Func<HashSet<long>, Task<T>> read, CancellationToken cancellationToken)
    {
        await gate.WaitAsync(cancellationToken);
        try
        {
            return await read(claimed);
        }
        finally
        {
            gate.Release();
        }
    }

    public Task<IReadOnlyList<OutboxRow>> ClaimDueAsync(int limit, TimeSpan lease, CancellationToken cancellationToken) =>
        ClaimAsync(() => store.ClaimDueAsync(limit, lease, cancellationToken), cancellationToken);

    public Task<IReadOnlyList<OutboxRow>> ClaimDueForAsync(
        IReadOnlyCollection<string> endpoints,
        int limit,
        TimeSpan lease,
        CancellationToken cancellationToken
    ) => ClaimAsync(() => store.ClaimDueForAsync(endpoints, limit, lease, cancellationToken), cancellationToken);

    public Task PostponeAsync(IReadOnlyList<long> ids, string error, TimeSpan delay, bool counts, CancellationToken cancellationToken) =>
        WithClaimedAsync(
            async all =>
            {
                await store.PostponeAsync(ids, error, delay, counts, cancellationToken);
                return ids.Count(all.Remove);
            },
            cancellationToken
        );

    public Task<TimeSpan?> NextDueAsync(CancellationToken cancellationToken) => store.NextDueAsync(cancellationToken);

    public Task<bool> HasOlderAsync(Guid groupId, long id, CancellationToken cancellationToken) =>
        store.HasOlderAsync(groupId, id, cancellationToken);

    public Task DeleteAsync(IReadOnlyList<long> ids, CancellationToken cancellationToken) => store.DeleteAsync(ids, cancellationToken);

    public Task HandedOverAsync(IReadOnlyList<long> ids, TimeSpan lease, CancellationToken cancellationToken) =>
        store.HandedOverAsync(ids, lease, cancellationToken);

    public Task ParkAsync(long id, string reason, string detail, CancellationToken cancellationToken) =>
        store.ParkAsync(id, reason, detail, cancellationToken);

    public Task<int> RecoverHandedOverAsync(CancellationToken cancellationToken) => store.RecoverHandedOverAsync(cancellationToken);

    public Task<OutboxFigures> FiguresAsync(CancellationToken cancellationToken) => store.FiguresAsync(cancellationToken);

    public void Dispose() => gate.Dispose();

    private Task<IReadOnlyList<OutboxRow>> ClaimAsync(Func<Task<IReadOnlyList<OutboxRow>>> claim, CancellationToken cancellationToken) =>
        WithClaimedAsync(
            async all =>
            {
                var rows = await claim();
                all.UnionWith(rows.Select(row => row.Id));
                return rows;
            },
            cancellationToken
        );
}
