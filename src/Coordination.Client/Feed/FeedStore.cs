using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Reads and writes live feeds. Both first copy what has happened in the run's tree into its feed.</summary>
internal abstract class FeedStore
{
    /// <summary>The most events of one page. PostgreSQL's function <c>feed_read</c> has the same limit.</summary>
    public const int PageSize = 200;

    public static FeedStore Of(IUnitOfWorkFactory units) =>
        units.Dialect.IsSqlite ? new SqliteFeedStore(units) : new PostgresFeedStore(units);

    /// <summary>Returns a page for each request, or null where this login sees no such run.</summary>
    public abstract Task<FeedPage?[]> ReadAsync(IReadOnlyList<FeedRequest> requests, CancellationToken cancellationToken);

    /// <summary>Stores the writes in one transaction. It ignores repetitions, and the writes of a claim that was lost.</summary>
    /// <returns>The claims whose feed was locked by another process. None of their writes was stored.</returns>
    public abstract Task<IReadOnlyList<Guid>> WriteAsync(IReadOnlyList<FeedWrite> writes, CancellationToken cancellationToken);

    /// <summary>Returns the stored changes of the texts of a claim's step, in order.</summary>
    public abstract Task<IReadOnlyList<TextChange>> TextsAsync(Guid claim, long epoch, CancellationToken cancellationToken);

    protected static TextChange ReadChange(Row row) => new(row.Text("type"), row.TextOrNull("name"), row.TextOrNull("text"));
}
