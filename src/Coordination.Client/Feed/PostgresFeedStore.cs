using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls the feed's functions. Each call is one statement outside the group commit, so its failure affects no other commit.</summary>
internal sealed class PostgresFeedStore(IUnitOfWorkFactory units) : FeedStore
{
    public override async Task<FeedPage?[]> ReadAsync(IReadOnlyList<FeedRequest> requests, CancellationToken cancellationToken)
    {
        var (runs, positions) = (requests.Select(request => request.RunId), requests.Select(request => request.After));
        var rows = await units.QueryAsync<(int Request, FeedPage? Page, FeedRow? Row)>(
            $"SELECT * FROM coordination.feed_read({runs}, {positions})",
            // A row without a type begins a page.
            row =>
                row.IsNull("type")
                    ? (row.Int("request"), new FeedPage(row.Id("run_id"), row.Long("seq"), []), null)
                    : (row.Int("request"), null, FeedRow.Read(row)),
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
            $"SELECT claim FROM coordination.feed_write({JsonSerializer.Serialize(writes, JsonSerializerOptions.Web)}) AS claim",
            row => row.Id("claim"),
            cancellationToken
        );

    public override Task<IReadOnlyList<TextChange>> TextsAsync(Guid claim, long epoch, CancellationToken cancellationToken) =>
        units.QueryAsync($"SELECT * FROM coordination.feed_texts({claim}, {epoch})", ReadChange, cancellationToken);
}
