using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls the feed's functions. Each call is one statement outside the group commit, so its failure affects no other commit.</summary>
internal sealed class PostgresFeedStore(IUnitOfWorkFactory units) : FeedStore
{
    public override async Task<FeedPage?[]> ReadAsync(IReadOnlyList<FeedRequest> requests, CancellationToken cancellationToken)
    {
        var sql = units.Dialect;
        var rows = await units.QueryAsync<(int Request, FeedPage? Page, FeedRow? Row)>(
            new Statement(
                "SELECT * FROM coordination.feed_read(@runs, @positions)",
                ("runs", requests.Select(request => request.RunId).ToArray(), ColumnKind.Uuid),
                ("positions", requests.Select(request => request.After).ToArray(), ColumnKind.Int64)
            ),
            // A row without a type begins a page.
            row =>
                row.IsDBNull(3)
                    ? (row.GetInt32(11), new FeedPage(sql.ReadGuid(row, 1), row.GetInt64(0), []), null)
                    : (row.GetInt32(11), null, FeedRow.Read(row, sql)),
            cancellationToken
        );
        var pages = new FeedPage?[requests.Count];
        foreach (var (request, page, row) in rows)
        {
            pages[request - 1] ??= page;
            if (row is not null)
            {
                pages[request - 1]!.Rows.Add(row);
            }
        }

        return pages;
    }

    public override Task<IReadOnlyList<Guid>> WriteAsync(IReadOnlyList<FeedWrite> writes, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(
                "SELECT * FROM coordination.feed_write(@writes)",
                ("writes", JsonSerializer.Serialize(writes, JsonSerializerOptions.Web), ColumnKind.Text)
            ),
            row => row.GetGuid(0),
            cancellationToken
        );

    public override Task<IReadOnlyList<TextChange>> TextsAsync(Guid claim, long epoch, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(
                "SELECT * FROM coordination.feed_texts(@claim, @epoch)",
                ("claim", claim, ColumnKind.Uuid),
                ("epoch", epoch, ColumnKind.Int64)
            ),
            ReadChange,
            cancellationToken
        );
}
