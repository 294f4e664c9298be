using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A table of waiting steps with an index on agent type, <see cref="Lane"/> and age. The conditions take the agent type as <c>@agent</c>.</summary>
/// <param name="Table">The table.</param>
/// <param name="Id">Its primary key.</param>
/// <param name="Age">The column by which the oldest row comes first.</param>
/// <param name="Indexed">The condition of the index of lanes.</param>
/// <param name="Open">The condition of the index by age.</param>
/// <param name="Due">The condition that a row may be picked now.</param>
/// <param name="Columns">What the caller needs of a row as it was before the pick, besides its key.</param>
internal sealed record Backlog(string Table, string Id, string Age, string Indexed, string Open, string Due, string Columns = "")
{
    private const string LaneColumns = "turn_rank, tenant, fairness_key";
    private const string InRank = " AND c.turn_rank = p.turn_rank";

    /// <summary>The columns that <see cref="FairScheduler"/> expects at the end of each returned row: the last lane that the pick has served, and how.</summary>
    public const string Returning = "turn_rank, tenant, (SELECT max(turn_key) FROM available), (SELECT max(how) FROM available)";

    private string Lanes => $"FROM {Table} c WHERE agent_type = @agent AND {Indexed}";

    private string ByAge => $"FROM {Table} WHERE agent_type = @agent AND {Open} AND {Due} ORDER BY {Age}";

    /// <summary>
    /// Builds a WITH clause whose table <c>available</c> holds the locked rows of one pick. If all rows are in one lane, or all can start, those are the oldest
    /// <c>@limit</c>. Otherwise <c>@kind</c> decides, and the pick takes at most <c>@share</c> rows of a lane. It goes on to the tenant's next keys until it meets
    /// a lane that has more, so many short lanes cost as few statements as a long one. Each subquery is one index seek.
    /// </summary>
    public string Pick(SqlDialect sql)
    {
        // SQLite compiles a statement again whenever a bare parameter of LIMIT or OFFSET is bound, and this one takes far longer to compile than to run.
        var limit = sql.IsSqlite ? "(SELECT @limit)" : "@limit";
        var cursors = sql.IsSqlite ? "json_each(@cursors)" : "json_each_text(CAST(@cursors AS json))";

        string First(string column, string within) =>
            $"(SELECT c.{column} {Lanes} AND {Due}{within} ORDER BY c.turn_rank, c.tenant, c.fairness_key, c.{Age} LIMIT 1)";

        string Next(string column, string within, string cursor) =>
            $"""
                COALESCE({First(column, $"{within} AND c.{column} > COALESCE((SELECT value FROM {cursors} WHERE key = {cursor}), '')")},
                  {First(column, within)})
                """;

        string RankAfter(string rank) => First("turn_rank", $" AND c.turn_rank > {rank}");

        string Varies(string name) =>
            $"""
                (SELECT {name} {Lanes} ORDER BY {LaneColumns} LIMIT 1)
                  <> (SELECT {name} {Lanes} ORDER BY turn_rank DESC, tenant DESC, fairness_key DESC LIMIT 1)
                """;

        var fromLane = $"""
            {Lanes} AND {Due} AND turn_rank = (SELECT turn_rank FROM lane) AND tenant = (SELECT tenant FROM lane)
              AND fairness_key >= (SELECT fairness_key FROM lane) ORDER BY fairness_key, {Age}
            """;
        var picked = $"{Id}{Columns}, fairness_key AS turn_key";
        return $"""
            WITH mixed AS MATERIALIZED (SELECT CASE WHEN {Varies("turn_rank || '/' || tenant")} THEN @share ELSE @limit END AS most
              WHERE {Varies("turn_rank || '/' || tenant || '/' || fairness_key")} AND 1 = (SELECT 1 {ByAge} LIMIT 1 OFFSET {limit})),
            best AS MATERIALIZED (SELECT {First("turn_rank", "")} AS turn_rank FROM mixed WHERE @kind <> {(int)PickKind.Oldest}),
            next_rank AS MATERIALIZED (SELECT CASE WHEN @kind = {(int)PickKind.BestRank} THEN turn_rank
              ELSE COALESCE({RankAfter("CASE WHEN @last_rank > p.turn_rank THEN @last_rank ELSE p.turn_rank END")},
                {RankAfter("p.turn_rank")}, turn_rank) END AS turn_rank FROM best p),
            next_tenant AS MATERIALIZED (SELECT turn_rank, {Next("tenant", InRank, "p.turn_rank || ''")} AS tenant FROM next_rank p),
            lane AS MATERIALIZED (SELECT turn_rank, tenant,
              {Next("fairness_key", InRank + " AND c.tenant = p.tenant", "p.turn_rank || '/' || p.tenant")} AS fairness_key
                FROM next_tenant p),
            ahead AS MATERIALIZED (SELECT row_number() OVER (ORDER BY fairness_key) AS place, rank() OVER (ORDER BY fairness_key) AS lane_start
              FROM (SELECT fairness_key {fromLane} LIMIT COALESCE((SELECT most FROM mixed), 0)) AS following),
            turn AS MATERIALIZED (SELECT {picked} {fromLane}
              LIMIT (SELECT COALESCE(min(CASE WHEN place - lane_start >= @share THEN place END) - 1, count(*)) FROM ahead)
              {sql.ForUpdateSkipLocked}),
            oldest AS MATERIALIZED (SELECT {picked} {ByAge}
              LIMIT (SELECT CASE WHEN EXISTS (SELECT 1 FROM turn) THEN 0 WHEN EXISTS (SELECT 1 FROM mixed) THEN @share ELSE @limit END) {sql.ForUpdateSkipLocked}),
            available AS MATERIALIZED (
              SELECT *, {(int)Picked.Fairly} AS how FROM turn
              UNION ALL SELECT *, CASE WHEN EXISTS (SELECT 1 FROM mixed) THEN {(int)Picked.ByAge} ELSE {(int)Picked.WithoutTurns} END
                FROM oldest LIMIT {limit})
            """;
    }

    /// <summary>Builds a query for the first <c>@limit</c> lanes that have a due row. It seeks from one lane to the next, whatever their lengths.</summary>
    public string FirstLanes()
    {
        string Head(string after) => $"(SELECT c.{Id} {Lanes} AND {Due}{after} ORDER BY c.turn_rank, c.tenant, c.fairness_key LIMIT 1)";

        return $"""
            WITH RECURSIVE found AS (
              SELECT {LaneColumns}, 1 AS number FROM {Table} WHERE {Id} = {Head("")}
              UNION ALL SELECT head.turn_rank, head.tenant, head.fairness_key, p.number + 1 FROM found p JOIN {Table} head ON head.{Id} = COALESCE(
                {Head($"{InRank} AND c.tenant = p.tenant AND c.fairness_key > p.fairness_key")},
                {Head($"{InRank} AND c.tenant > p.tenant")},
                {Head(" AND c.turn_rank > p.turn_rank")})
              WHERE p.number < @limit)
            SELECT {LaneColumns} FROM found
            """;
    }
}

/// <summary>Why a row of a <see cref="Backlog"/> was picked.</summary>
internal enum Picked
{
    /// <summary>It is in the only lane, or no due row had to stay.</summary>
    WithoutTurns,
    ByAge,
    Fairly,
}
