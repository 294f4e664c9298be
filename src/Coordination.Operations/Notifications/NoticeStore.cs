using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads and writes the tables of alerts and notifications. It makes no decisions.</summary>
internal sealed class NoticeStore(IUnitOfWorkFactory units, Reads reads)
{
    private const int MostMatters = 500;
    private const int MostShown = 200;
    private const int MostAtOnce = 50;

    /// <summary>Attempts after which a receiver counts as unreachable. The first ones may have hit a restart.</summary>
    private const int TriesOfDeaf = 3;
    private static readonly long Day = (long)TimeSpan.FromDays(1).TotalMilliseconds;
    private readonly SqlDialect sql = units.Dialect;
    private readonly string matters = units.Dialect.Table("monitor_matter");
    private readonly string notices = units.Dialect.Table("monitor_notice");

    /// <summary>Acquires or renews the lease for sending, by the database's clock. Returns false if another process holds it.</summary>
    public async Task<bool> TakeTurnAsync(string owner, TimeSpan lease, CancellationToken cancellationToken) =>
        await units.ExecuteAsync(
            new Statement(
                $"""
                INSERT INTO {sql.Table("monitor_turn")} AS held (name, owner, until_at) VALUES ('notices', @owner, {sql.NowPlus("@lease")})
                ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, until_at = excluded.until_at
                WHERE held.owner = excluded.owner OR held.until_at < {sql.Now}
                """,
                ("owner", owner, ColumnKind.Text),
                ("lease", (long)lease.TotalMilliseconds, ColumnKind.Int64)
            ),
            cancellationToken
        ) > 0;

    /// <summary>Releases the lease, so that another process need not wait for it to expire.</summary>
    public Task<int> LeaveTurnAsync(string owner, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"DELETE FROM {sql.Table("monitor_turn")} WHERE name = 'notices' AND owner = @owner",
                ("owner", owner, ColumnKind.Text)
            ),
            cancellationToken
        );

    /// <summary>Loads the open alerts, the last notification about each to each receiver, and the database's time.</summary>
    public async Task<(IReadOnlyList<Matter> Matters, IReadOnlyList<LastNotice> Told, DateTimeOffset Now)> OpenAsync(
        CancellationToken cancellationToken
    )
    {
        var now = await reads.QueryAsync(new Statement($"SELECT {sql.Now}"), row => sql.ReadTime(row, 0), cancellationToken);
        var open = await reads.QueryAsync(
            new Statement(
                $"SELECT id, topic, seen_at, last_seen_at FROM {matters} WHERE ended_at IS NULL ORDER BY seen_at LIMIT {MostMatters}"
            ),
            row => new Matter(sql.ReadGuid(row, 0), row.GetString(1), sql.ReadTime(row, 2), sql.ReadTime(row, 3)),
            cancellationToken
        );
        var told = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT n.matter_id, n.receiver, n.number, n.status, n.created_at, n.settled_at
                FROM {matters} m JOIN {notices} n ON n.matter_id = m.id
                WHERE m.ended_at IS NULL AND NOT EXISTS (
                    SELECT 1 FROM {notices} later WHERE later.matter_id = n.matter_id AND later.receiver = n.receiver AND later.number > n.number)
                """
            ),
            row => new LastNotice(
                sql.ReadGuid(row, 0),
                row.GetString(1),
                row.GetInt32(2),
                row.GetString(3),
                sql.ReadTime(row, 4),
                sql.Time(row, 5)
            ),
            cancellationToken
        );
        return (open, told, now[0]);
    }

    /// <summary>Returns those of the topics whose alert was delivered and has closed since.</summary>
    public Task<IReadOnlyList<string>> ReportedAsync(string[] topics, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT m.topic FROM {matters} m JOIN {notices} n ON n.matter_id = m.id
                WHERE m.ended_at IS NOT NULL AND n.status = 'delivered' AND {sql.AnyOf("m.topic", "@topics")}
                """,
                new StatementParameter("topics", topics, ColumnKind.Text)
            ),
            row => row.GetString(0),
            cancellationToken
        );

    /// <summary>Stores a new alert, unless another process has just stored it.</summary>
    public Statement Begin(Guid id, string topic, string kind, string title, string href) =>
        new(
            $"""
            INSERT INTO {matters} (id, topic, kind, title, href, seen_at, last_seen_at) VALUES (@id, @topic, @kind, @title, @href, {sql.Now}, {sql.Now})
            ON CONFLICT DO NOTHING
            """,
            ("id", id, ColumnKind.Uuid),
            ("topic", topic, ColumnKind.Text),
            ("kind", kind, ColumnKind.Text),
            ("title", title, ColumnKind.Text),
            ("href", href, ColumnKind.Text)
        );

    public Statement GoesOn(Guid[] ids) =>
        new(
            $"UPDATE {matters} SET last_seen_at = {sql.Now} WHERE {sql.AnyOf("id", "@ids")}",
            new StatementParameter("ids", ids, ColumnKind.Uuid)
        );

    /// <summary>Closes alerts and cancels their undelivered notifications.</summary>
    public IEnumerable<Statement> End(Guid[] ids)
    {
        yield return new Statement(
            $"UPDATE {matters} SET ended_at = {sql.Now} WHERE {sql.AnyOf("id", "@ids")}",
            new StatementParameter("ids", ids, ColumnKind.Uuid)
        );
        yield return new Statement(
            $"UPDATE {notices} SET status = 'needless', settled_at = {sql.Now} WHERE status = 'waiting' AND {sql.AnyOf("matter_id", "@ids")}",
            new StatementParameter("ids", ids, ColumnKind.Uuid)
        );
    }

    /// <summary>Stores a notification, once per alert, receiver and number.</summary>
    public Statement Write(Guid id, Guid matter, string receiver, int number, string body) =>
        new(
            $"""
            INSERT INTO {notices} (id, matter_id, receiver, number, body, status, tries, created_at, due_at)
            VALUES (@id, @matter, @receiver, @number, @body, 'waiting', 0, {sql.Now}, {sql.Now}) ON CONFLICT DO NOTHING
            """,
            ("id", id, ColumnKind.Uuid),
            ("matter", matter, ColumnKind.Uuid),
            ("receiver", receiver, ColumnKind.Text),
            ("number", number, ColumnKind.Int32),
            ("body", body, ColumnKind.Text)
        );

    /// <summary>Removes what ended long ago.</summary>
    public IEnumerable<Statement> Forget(TimeSpan after)
    {
        StatementParameter old = ("old", -(long)after.TotalMilliseconds, ColumnKind.Int64);
        yield return new Statement($"DELETE FROM {notices} WHERE created_at < (SELECT {sql.NowPlus("@old")}) AND status <> 'waiting'", old);
        yield return new Statement($"DELETE FROM {matters} WHERE ended_at < (SELECT {sql.NowPlus("@old")})", old);
    }

    public Task<IReadOnlyList<DueNotice>> DueAsync(CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT id, receiver, body, tries FROM {notices} WHERE status = 'waiting' AND due_at <= (SELECT {sql.Now}) ORDER BY due_at, id LIMIT {MostAtOnce}
                """
            ),
            row => new DueNotice(sql.ReadGuid(row, 0), row.GetString(1), row.GetString(2), row.GetInt32(3)),
            cancellationToken
        );

    /// <summary>Counts an attempt before it is made and schedules the next. Returns false if another process has made it.</summary>
    public async Task<bool> TryAsync(DueNotice notice, TimeSpan next, CancellationToken cancellationToken) =>
        await units.ExecuteAsync(
            new Statement(
                $"""
                UPDATE {notices} SET tries = tries + 1, due_at = {sql.NowPlus(
                    "@next"
                )} WHERE id = @id AND status = 'waiting' AND tries = @tries
                """,
                ("id", notice.Id, ColumnKind.Uuid),
                ("tries", notice.Tries, ColumnKind.Int32),
                ("next", (long)next.TotalMilliseconds, ColumnKind.Int64)
            ),
            cancellationToken
        ) > 0;

    public Task<int> DeliveredAsync(Guid id, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"UPDATE {notices} SET status = 'delivered', settled_at = {sql.Now}, error = NULL WHERE id = @id AND status <> 'delivered'",
                ("id", id, ColumnKind.Uuid)
            ),
            cancellationToken
        );

    /// <summary>Cancels a notification whose receiver is no longer configured.</summary>
    public Task<int> DropAsync(Guid id, CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            new Statement(
                $"UPDATE {notices} SET status = 'needless', settled_at = {sql.Now} WHERE id = @id AND status = 'waiting'",
                ("id", id, ColumnKind.Uuid)
            ),
            cancellationToken
        );

    /// <summary>
    /// Records a failed attempt, and gives the notification up if the failure is permanent or the notification is older than a day. A requested delay postpones
    /// all notifications that wait for the receiver.
    /// </summary>
    public async Task FailedAsync(DueNotice notice, NoticeFailure failure, CancellationToken cancellationToken)
    {
        if (failure.RetryAfter is { } delay && delay > TimeSpan.Zero)
        {
            var earliest = sql.NowPlus("@delay");
            await units.ExecuteAsync(
                new Statement(
                    $"UPDATE {notices} SET due_at = {earliest} WHERE receiver = @receiver AND status = 'waiting' AND due_at < {earliest}",
                    ("receiver", notice.Receiver, ColumnKind.Text),
                    ("delay", (long)delay.TotalMilliseconds, ColumnKind.Int64)
                ),
                cancellationToken
            );
        }
        var givenUp = $"@permanent = 1 OR created_at < {sql.NowPlus("@day")}";
        await units.ExecuteAsync(
            new Statement(
                $"""
                UPDATE {notices} SET error = @error, status = CASE WHEN {givenUp} THEN 'undelivered' ELSE status END,
                    settled_at = CASE WHEN {givenUp} THEN {sql.Now} END
                WHERE id = @id AND status = 'waiting'
                """,
                ("id", notice.Id, ColumnKind.Uuid),
                ("error", failure.Reason, ColumnKind.Text),
                ("permanent", failure.IsPermanent ? 1 : 0, ColumnKind.Int32),
                ("day", -Day, ColumnKind.Int64)
            ),
            cancellationToken
        );
    }

    /// <summary>Lists the latest notifications with their alerts.</summary>
    public Task<IReadOnlyList<NoticeView>> ListAsync(CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT n.id, n.receiver, m.kind, m.title, m.href, n.number, n.status, n.tries, n.created_at, n.due_at, n.settled_at, n.error
                FROM {notices} n JOIN {matters} m ON m.id = n.matter_id ORDER BY n.created_at DESC, n.id LIMIT {MostShown}
                """
            ),
            Read,
            cancellationToken
        );

    /// <summary>Lists receivers with several failed attempts, or with a notification that was given up in the last day.</summary>
    public Task<IReadOnlyList<DeafReceiver>> DeafAsync(CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT n.receiver, count(*), min(n.created_at), max(n.error) FROM {notices} n
                WHERE (n.status = 'waiting' AND n.tries >= {TriesOfDeaf}) OR (n.status = 'undelivered' AND n.settled_at > (SELECT {sql.NowPlus(
                    "@day"
                )})
                    AND NOT EXISTS (SELECT 1 FROM {notices} later WHERE later.receiver = n.receiver AND later.status = 'delivered'
                        AND later.settled_at > n.settled_at))
                GROUP BY n.receiver ORDER BY n.receiver
                """,
                ("day", -Day, ColumnKind.Int64)
            ),
            row => new DeafReceiver(row.GetString(0), (int)row.GetInt64(1), sql.ReadTime(row, 2), row.Text(3)),
            cancellationToken
        );

    private NoticeView Read(DbDataReader row)
    {
        var status = row.GetString(6);
        return new NoticeView(
            sql.ReadGuid(row, 0),
            row.GetString(1),
            row.GetString(2),
            row.GetString(3),
            row.GetString(4),
            row.GetInt32(5),
            status,
            row.GetInt32(7),
            sql.ReadTime(row, 8),
            status == "waiting" ? sql.ReadTime(row, 9) : null,
            sql.Time(row, 10),
            row.Text(11)
        );
    }
}
