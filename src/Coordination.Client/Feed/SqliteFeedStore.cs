using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Runs the feed's statements as PostgreSQL's functions do. The single writer takes the place of their locks.</summary>
internal sealed class SqliteFeedStore(IUnitOfWorkFactory units) : FeedStore
{
    // A process can host runs without ballots.
    private const string HasBallots = "SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'ballot')";

    private static readonly FeedSqlV1 Sql = new(isSqlite: true);
    private static readonly string Find = Sql.Find("TRUE");
    private static readonly string State = Sql.State;
    private static readonly string Page = Sql.Page("TRUE");
    private static readonly string Claimed = FeedClaimsV1.Open("", "TRUE");
    private static readonly string Admit = $"{Sql.Admit} RETURNING 1";
    private static readonly string Append = Sql.Append;
    private static readonly string Mark = OfWholeRuns(Sql.Mark);
    private static readonly string Copy = OfWholeRuns(Sql.Copy);

    private readonly SqlDialect dialect = units.Dialect;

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
                var page = new Statement(
                    Page,
                    Root(run.Root),
                    ("run", run.Id, ColumnKind.Uuid),
                    ("after", request.After, ColumnKind.Int64)
                );
                var rows =
                    run.Head > request.After ? await units.QueryAsync(page, row => FeedRow.Read(row, dialect), cancellationToken) : [];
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
            if (await work.QueryAsync(ClaimOf(write.Claim, write.Epoch), ReadStep, cancellationToken) is not [var step])
            {
                continue;
            }

            if (copied.Add(step.Root))
            {
                await CopyAsync(work, step.Root, cancellationToken);
            }

            StatementParameter[] values =
            [
                .. step.Values,
                ("epoch", write.Epoch, ColumnKind.Int64),
                ("number", write.Number, ColumnKind.Int64),
                ("type", write.Type, ColumnKind.Text),
                ("name", write.Name, ColumnKind.Text),
                ("text", write.Text, ColumnKind.Text),
            ];
            if (await RunAsync(work, Admit, values, cancellationToken) && write.Type is not (TextTypes.Open or TextTypes.Close))
            {
                if (write.Type == TextTypes.Replaced)
                {
                    await RunAsync(work, Sql.Prune, values, cancellationToken);
                }

                await RunAsync(work, Append, values, cancellationToken);
            }
        }

        await work.CommitAsync(cancellationToken);
        return [];
    }

    public override async Task<IReadOnlyList<TextChange>> TextsAsync(Guid claim, long epoch, CancellationToken cancellationToken) =>
        await units.QueryAsync(ClaimOf(claim, epoch), ReadStep, cancellationToken) is [var step]
            ? await units.QueryAsync(new Statement(Sql.Texts, step.Values), ReadChange, cancellationToken)
            : [];

    private static async Task CopyAsync(IUnitOfWork work, Guid rootId, CancellationToken cancellationToken)
    {
        StatementParameter[] root = [Root(rootId)];
        var (isChanged, isVoting) = (await work.QueryAsync(new Statement(State, root), ReadState, cancellationToken))[0];
        if (isChanged)
        {
            await RunAsync(work, Mark, root, cancellationToken);
            if (await RunAsync(work, Sql.HasEndedWriters, root, cancellationToken))
            {
                await RunAsync(work, Sql.SettleTexts, root, cancellationToken);
            }

            await RunAsync(work, Copy, root, cancellationToken);
            await RunAsync(work, Sql.Copied, root, cancellationToken);
        }

        if ((isChanged || isVoting) && await RunAsync(work, HasBallots, [], cancellationToken))
        {
            await RunAsync(work, Sql.CopyEscalations, root, cancellationToken);
        }
    }

    private async Task<bool> IsBehindAsync(Guid root, CancellationToken cancellationToken)
    {
        var (isChanged, isVoting) = (await units.QueryAsync(new Statement(State, Root(root)), ReadState, cancellationToken))[0];
        return isChanged || (isVoting && await AskAsync(HasBallots) && await AskAsync(Sql.HasEscalations));

        async Task<bool> AskAsync(string query) =>
            (await units.QueryAsync(new Statement(query, Root(root)), row => row.GetBoolean(0), cancellationToken))[0];
    }

    /// <summary>Runs a statement at once, not with the commit. Returns whether it yields true.</summary>
    private static async Task<bool> RunAsync(
        IUnitOfWork work,
        string text,
        StatementParameter[] values,
        CancellationToken cancellationToken
    ) => await work.QueryAsync(new Statement(text, values), row => row.GetBoolean(0), cancellationToken) is [true];

    private Task<IReadOnlyList<(Guid Id, Guid Root, long Head)>> FindAsync(Guid watched, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(Find, ("watched", watched, ColumnKind.Uuid)),
            row => (dialect.ReadGuid(row, 0), dialect.ReadGuid(row, 1), row.GetInt64(2)),
            cancellationToken
        );

    private static Statement ClaimOf(Guid claim, long epoch) =>
        new(Claimed, ("claim", claim, ColumnKind.Uuid), ("epoch", epoch, ColumnKind.Int64));

    private (Guid Root, StatementParameter[] Values) ReadStep(DbDataReader row) =>
        (
            dialect.ReadGuid(row, 0),
            [
                Root(dialect.ReadGuid(row, 0)),
                ("run", dialect.ReadGuid(row, 1), ColumnKind.Uuid),
                ("step", row.GetString(2), ColumnKind.Text),
                ("attempt", row.GetInt32(3), ColumnKind.Int32),
            ]
        );

    private static (bool IsChanged, bool IsVoting) ReadState(DbDataReader row) => (row.GetBoolean(0), row.GetBoolean(1));

    private static StatementParameter Root(Guid root) => ("root", root, ColumnKind.Uuid);

    /// <summary>Lets a statement read the steps of split runs, as a migration does with PostgreSQL's function.</summary>
    private static string OfWholeRuns(string statement) =>
        statement.Replace("JOIN run r ON", "JOIN whole_run r ON", StringComparison.Ordinal);
}
