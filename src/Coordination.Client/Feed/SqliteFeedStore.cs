using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Runs the feed's statements as PostgreSQL's functions do. The single writer takes the place of their locks.</summary>
internal sealed class SqliteFeedStore(IUnitOfWorkFactory units) : FeedStore
{
    public override async Task<FeedPage?[]> ReadAsync(IReadOnlyList<FeedRequest> requests, CancellationToken cancellationToken)
    {
        var changed = new HashSet<Guid>();
        foreach (var watched in requests.Select(request => request.RunId).Distinct())
        {
            if (await FindAsync(watched, cancellationToken) is [var run] && await IsBehindAsync(run.Root, cancellationToken))
            {
                changed.Add(run.Root);
            }
        }

        if (changed.Count > 0)
        {
            await using var work = units.Create(alone: true);
            foreach (var root in changed)
            {
                await CopyAsync(work, root, cancellationToken);
            }

            await work.CommitAsync(cancellationToken);
        }

        var pages = new FeedPage?[requests.Count];
        foreach (var (index, request) in requests.Index())
        {
            if (await FindAsync(request.RunId, cancellationToken) is [var run])
            {
                var page = SqliteFeedSql.Page(run.Root, run.Id, request.After);
                var rows = run.Head > request.After ? await units.QueryAsync(page, FeedRow.Read, cancellationToken) : [];
                pages[index] = new FeedPage(run.Id, run.Head, [.. rows]);
            }
        }

        return pages;
    }

    public override async Task<IReadOnlyList<Guid>> WriteAsync(IReadOnlyList<FeedWrite> writes, CancellationToken cancellationToken)
    {
        var copied = new HashSet<Guid>();
        await using var work = units.Create(alone: true);
        foreach (var write in writes)
        {
            if (await work.QueryAsync(SqliteFeedClaims.Claimed(write.Claim, write.Epoch), ReadStep, cancellationToken) is not [var step])
            {
                continue;
            }

            if (copied.Add(step.Root))
            {
                await CopyAsync(work, step.Root, cancellationToken);
            }

            if (
                await RunAsync(work, SqliteFeedSql.Admit(step, write), cancellationToken)
                && write.Type is not (TextTypes.Open or TextTypes.Close)
            )
            {
                if (write.Type == TextTypes.Replaced)
                {
                    await RunAsync(work, SqliteFeedSql.Prune(step, write), cancellationToken);
                }

                await RunAsync(work, SqliteFeedSql.Append(step, write), cancellationToken);
            }
        }

        await work.CommitAsync(cancellationToken);
        return [];
    }

    public override async Task<IReadOnlyList<TextChange>> TextsAsync(Guid claim, long epoch, CancellationToken cancellationToken) =>
        await units.QueryAsync(SqliteFeedClaims.Claimed(claim, epoch), ReadStep, cancellationToken) is [var step]
            ? await units.QueryAsync(SqliteFeedSql.Texts(step), ReadChange, cancellationToken)
            : [];

    private static async Task CopyAsync(IUnitOfWork work, Guid root, CancellationToken cancellationToken)
    {
        var (isChanged, isVoting) = (await work.QueryAsync(SqliteFeedSql.State(root), ReadState, cancellationToken))[0];
        if (isChanged)
        {
            await RunAsync(work, SqliteFeedSql.Mark(root), cancellationToken);
            if (await RunAsync(work, SqliteFeedSql.HasEndedWriters(root), cancellationToken))
            {
                await RunAsync(work, SqliteFeedSql.SettleTexts(root), cancellationToken);
            }

            await RunAsync(work, SqliteFeedSql.Copy(root), cancellationToken);
            await RunAsync(work, SqliteFeedSql.Copied(root), cancellationToken);
        }

        if (isChanged || isVoting)
        {
            await RunAsync(work, SqliteFeedSql.CopyEscalations(root), cancellationToken);
        }
    }

    private async Task<bool> IsBehindAsync(Guid root, CancellationToken cancellationToken)
    {
        var (isChanged, isVoting) = (await units.QueryAsync(SqliteFeedSql.State(root), ReadState, cancellationToken))[0];
        return isChanged || (isVoting && await units.QueryAsync(SqliteFeedSql.HasEscalations(root), _ => true, cancellationToken) is [_]);
    }

    /// <summary>Runs a statement at once, not with the commit. Returns whether it yields a row.</summary>
    private static async Task<bool> RunAsync(IUnitOfWork work, Sql statement, CancellationToken cancellationToken) =>
        await work.QueryAsync(statement, _ => true, cancellationToken) is [_];

    private Task<IReadOnlyList<(Guid Id, Guid Root, long Head)>> FindAsync(Guid watched, CancellationToken cancellationToken) =>
        units.QueryAsync(SqliteFeedSql.Find(watched), row => (row.Id("run_id"), row.Id("root_id"), row.Long("head")), cancellationToken);

    private static SqliteFeedSql.Step ReadStep(Row row) =>
        new(row.Id("root_id"), row.Id("run_id"), row.Text("step_id"), row.Int("attempt"));

    private static (bool IsChanged, bool IsVoting) ReadState(Row row) => (row.Bool("is_changed"), row.Bool("is_voting"));
}
