using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Erasure;

/// <summary>Finds the <see cref="ErasureTree"/> of a run or ballot by following the links between runs in both directions.</summary>
internal sealed class TreeReader(IUnitOfWork work, CancellationToken cancellationToken)
{
    // Every statement of an erasure looks up a few ids. Plans that were made while the tables were small would scan them for each tree.
    private static readonly (string, string)[] UseIndexes =
    [
        ("enable_seqscan", "off"),
        ("enable_hashjoin", "off"),
        ("enable_mergejoin", "off"),
        ("jit", "off"),
        ("plan_cache_mode", "force_generic_plan"),
    ];

    // Later answers repeat earlier turns, so all turns of a conversation belong to the tree of its first one.
    private static readonly Sql Turns = $"""
        coordination.conversation_turn f
        JOIN coordination.conversation_turn t ON t.conversation_id = f.conversation_id AND f.number = 1 AND t.number > 1
        """;

    /// <summary>Whether a reversal that is owed is no reason to refuse.</summary>
    public bool IsForced { get; init; }

    public async Task<ErasureTree> ReadAsync(Guid id, bool withDetached)
    {
        await work.SetLocalAsync(UseIndexes, cancellationToken);
        HashSet<Guid> ids = [id];
        HashSet<Link> links = [];
        for (List<Guid> next = [id]; next.Count > 0; )
        {
            var found = await LinksAsync(next);
            links.UnionWith(found);
            next =
            [
                .. found
                    .Where(link => withDetached || link.Kind != "detached")
                    .SelectMany(link => new[] { link.Upper, link.Lower })
                    .Where(ids.Add),
            ];
        }

        var traces = await TracesAsync(ids);
        if (traces.Count == 0)
            traces = await work.QueryAsync(
                UnacceptedSubmission.Where($"group_id = {id}"),
                row => new Trace(id, "submission", 0, UnacceptedSubmission.TenantOf(row), null),
                cancellationToken
            );
        if (traces.Count == 0)
            return new ErasureTree { RootId = id, Refusal = $"The database has no run or ballot {id}." };
        var ballots = traces
            .Where(trace => trace.Kind == "ballot")
            .Select(trace => trace.Id)
            .Union(links.Where(link => link.Kind == "ballot").Select(link => link.Lower))
            .ToHashSet();
        var left = ids.Except(traces.Where(trace => trace.Kind == "erasure").Select(trace => trace.Id)).Order().ToList();
        var tenants = traces.Where(trace => trace.Tenant is not null).OrderBy(trace => trace.Rank).ToList();
        var tree = new ErasureTree
        {
            RootId = ids.Except(links.Select(link => link.Lower)).DefaultIfEmpty(ids.Min()).Min(),
            Tenant = tenants.FirstOrDefault()?.Tenant ?? "unknown",
            Runs = [.. left.Except(ballots)],
            Ballots = [.. left.Intersect(ballots)],
            Detached = await UnerasedAsync([.. links.Select(link => link.Lower).Except(ids).Order()]),
            EndedAt = traces.Max(trace => trace.EndedAt),
        };
        return tree.IsAlreadyErased ? tree : await ErasureRefusals.CheckAsync(work, tree, IsForced, cancellationToken);
    }

    /// <summary>Reads the tree and, unless it is refused, locks it against hosts, workers and other erasures.</summary>
    public async Task<ErasureTree> LockAsync(Guid id, bool withDetached)
    {
        await work.GetTransactionAsync(cancellationToken);
        var tree = await ReadAsync(id, withDetached);
        if (work.Dialect.OneAtATime(BitConverter.ToInt64(tree.RootId.ToByteArray(), 8)) is not { } exclusive)
            return tree;
        // The tree can grow until its rows are locked, so it is read again after each round of locks.
        HashSet<Guid> locked = [];
        while (tree.Refusal is null && tree.Ids.Where(locked.Add).ToList() is [_, ..] ids)
        {
            await work.QueryAsync(exclusive, _ => 1, cancellationToken);
            await LockAsync(RunErasure.Lock(ids));
            await LockAsync(ConversationErasure.Lock(ids));
            if (tree.Ballots.Count > 0)
                await LockAsync(BallotErasure.Lock(ids));
            await LockAsync(ErasedClaims.Lock(ids));
            await LockAsync(FeedErasure.Lock(ids));
            tree = await ReadAsync(id, withDetached);
        }
        return tree;
    }

    private async Task<List<Guid>> UnerasedAsync(List<Guid> ids) =>
        ids is []
            ? ids
            :
            [
                .. ids.Except(
                    await work.QueryAsync($"SELECT id FROM coordination.erasure WHERE id {ids:in}", row => row.Id("id"), cancellationToken)
                ),
            ];

    private async Task LockAsync(Sql query) => await work.QueryAsync(query, _ => 1, cancellationToken);

    /// <summary>Reads the links from and to the ids. A detached run does not lead back to its origin, which has none of its results.</summary>
    private ValueTask<IReadOnlyList<Link>> LinksAsync(List<Guid> ids)
    {
        Sql these = $"{ids:in}";
        return work.QueryAsync(
            $"""
            SELECT parent_run_id AS upper_id, run_id AS lower_id, 'child' AS kind FROM coordination.run_child WHERE run_id {these} OR parent_run_id {these}
            UNION ALL SELECT origin_run_id, run_id, kind FROM coordination.run_chain WHERE (run_id {these} AND kind <> 'detached') OR origin_run_id {these}
            UNION ALL SELECT original_run_id, run_id, 'rerun' FROM coordination.run_rerun WHERE run_id {these} OR original_run_id {these}
            UNION ALL SELECT joined_run_id, run_id, 'join' FROM coordination.run_join WHERE run_id {these} OR joined_run_id {these}
            UNION ALL SELECT f.run_id, t.run_id, 'turn' FROM {Turns} WHERE t.run_id {these}
            UNION ALL SELECT f.run_id, t.run_id, 'turn' FROM {Turns} WHERE f.run_id {these}
            UNION ALL SELECT first_run_id, run_id, 'turn' FROM coordination.conversation_tombstone
              WHERE (run_id {these} OR first_run_id {these}) AND run_id <> first_run_id
            UNION ALL SELECT b.run_id, b.ballot_id, 'ballot' FROM coordination.ballot b
            WHERE (b.ballot_id {these} OR b.run_id {these}) AND b.run_id <> b.ballot_id AND b.tenant = COALESCE(
              (SELECT r.tenant FROM coordination.run r WHERE r.run_id = b.run_id), CASE WHEN b.run_id {these} THEN b.tenant END)
            """,
            row => new Link(row.Id("upper_id"), row.Id("lower_id"), row.Text("kind")),
            cancellationToken
        );
    }

    /// <summary>Reads what the database has under the ids. Labels, journals and ballots outlive their runs.</summary>
    private ValueTask<IReadOnlyList<Trace>> TracesAsync(IEnumerable<Guid> ids)
    {
        Sql these = $"{ids:in}";
        return work.QueryAsync(
            $"""
            SELECT run_id AS id, 'run' AS kind, 0 AS rank, tenant, ended_at FROM coordination.run WHERE run_id {these}
            UNION ALL SELECT id, 'erasure', 1, tenant, NULL FROM coordination.erasure WHERE id {these}
            UNION ALL SELECT run_id, 'label', 1, tenant, run_ended_at FROM coordination.run_label WHERE run_id {these}
            UNION ALL SELECT t.run_id, 'turn', 2, c.tenant, t.ended_at FROM coordination.conversation_turn t
              JOIN coordination.conversation c ON c.id = t.conversation_id WHERE t.run_id {these}
            UNION ALL SELECT run_id, 'rejection', 4, tenant, NULL FROM coordination.run_rejection WHERE run_id {these}
            UNION ALL SELECT ballot_id, 'ballot', 2, tenant, decided_at FROM coordination.ballot WHERE ballot_id {these}
            UNION ALL SELECT ballot_id, 'ballot', 4, tenant, NULL FROM coordination.ballot_rejection b WHERE ballot_id {these}
              AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = b.ballot_id)
            UNION ALL SELECT run_id, 'effect', 3, min(tenant), NULL FROM coordination.effect WHERE run_id {these} GROUP BY run_id
            UNION ALL SELECT run_id, 'journal', 3, NULL, max(at) FROM coordination.effect_journal j WHERE run_id {these}
              AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = j.run_id) GROUP BY run_id
            """,
            row => new Trace(row.Id("id"), row.Text("kind"), row.Int("rank"), row.TextOrNull("tenant"), row.TimeOrNull("ended_at")),
            cancellationToken
        );
    }

    private sealed record Link(Guid Upper, Guid Lower, string Kind);

    /// <summary>A row about an id. The one with the lowest rank says whose the tree is, because any submitter can cause a rejection under any id.</summary>
    private sealed record Trace(Guid Id, string Kind, int Rank, string? Tenant, DateTimeOffset? EndedAt);
}
