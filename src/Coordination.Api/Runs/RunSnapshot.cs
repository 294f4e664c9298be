using Coordination.Persistence;

namespace Coordination.Api;

/// <summary>Differs after any change of a run, its tree, their ballots, its rejections or its turn.</summary>
internal readonly record struct RunRevision(long Versions, DateTimeOffset? RejectedAt, string? TurnStatus);

/// <summary>What one query tells about each of many runs. A reader needs queries of its own only after the revision has changed.</summary>
/// <param name="Id">The run's id.</param>
/// <param name="Run">Null until a host has accepted it.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="JournalHead">The number of its journal's last record.</param>
internal sealed record RunSnapshot(Guid Id, ToolRun? Run, RunRevision Revision, long? JournalHead)
{
    /// <summary>Selects one row for each id. Every table is reached through a lookup for one key, so that PostgreSQL reuses the plan.</summary>
    public static Sql Query(Guid[] ids)
    {
        Sql tree = $"FROM coordination.run_child c WHERE c.root_run_id = COALESCE(r.tree_root_id, r.run_id)";
        // The steps of a split run are in rows of their own, and its column has a stamp instead of an array.
        var mayAsk = Sql.Of(sql => $"(substr(r.steps, 1, 1) <> '[' OR {sql.Contains("r.steps", "'\"questionId\":\"'")})");
        var run = Sql.Of(sql =>
            sql.IsSqlite ? "run r ON r.run_id = k.id" : "LATERAL (SELECT * FROM coordination.run WHERE run_id = k.id OFFSET 0) r ON TRUE"
        );
        return $"""
            SELECT k.id, r.version, r.tenant, r.name, lower(r.status) AS status, r.requester, r.business_scope, r.accepted_at, r.ended_at,
              COALESCE(r.ended_at, {Sql.Now}) AS ended_or_now, {mayAsk} AS may_ask,
              (SELECT sum(b.version) FROM coordination.ballot b WHERE b.run_id = k.id) AS ballots,
              (SELECT CAST(sum((SELECT d.version FROM coordination.run d WHERE d.run_id = c.run_id)
                + (SELECT COALESCE(sum(b.version), 0) FROM coordination.ballot b WHERE b.run_id = c.run_id)) AS bigint) {tree}) AS tree,
              (SELECT max(j.at) FROM coordination.run_rejection j WHERE j.run_id = k.id GROUP BY j.run_id) AS rejected_at,
              (SELECT t.status FROM coordination.conversation_turn t WHERE t.run_id = k.id) AS turn_status,
              (SELECT CAST(max(e.seq) AS bigint) FROM coordination.effect_journal e WHERE e.run_id = k.id) AS journal_head
            FROM {ids:keys} AS k LEFT JOIN {run}
            """;
    }

    public static RunSnapshot Read(Row row, TimeSpan keepEnded)
    {
        var (id, version, ballots, tree) = (row.Id("id"), row.IntOrNull("version"), row.LongOrNull("ballots"), row.LongOrNull("tree"));
        var revision = new RunRevision(
            (version ?? 0) + (ballots ?? 0) + (tree ?? 0),
            row.TimeOrNull("rejected_at"),
            row.TextOrNull("turn_status")
        );
        var run = version is null
            ? null
            : new ToolRun(
                id,
                row.Text("tenant"),
                row.Text("requester"),
                row.TextOrNull("business_scope"),
                row.Time("accepted_at"),
                row.TimeOrNull("ended_at")
            )
            {
                Name = row.Text("name"),
                Status = row.Text("status"),
                Retained = row.Time("ended_or_now") - row.Time("accepted_at") + keepEnded,
                Revision = revision,
                MayNeedPerson = row.Bool("may_ask") || (ballots ?? tree) is not null,
            };
        return new(id, run, revision, row.LongOrNull("journal_head"));
    }
}
