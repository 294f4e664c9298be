using System.Data.Common;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Runs a query in the transaction of a submission, which is a unit of work or belongs to the application.</summary>
internal delegate Task<IReadOnlyList<T>> AdmissionQuery<T>(
    Statement query,
    Func<DbDataReader, T> read,
    CancellationToken cancellationToken
);

/// <summary>The statements on the tables of admission. Triggers free a run's slots when it ends, is rejected or joins another.</summary>
internal abstract class AdmissionStore
{
    public const string Admitted = "admitted";
    public const string Spending = "spending";

    private static readonly AdmissionStore Postgres = new OnPostgres();
    private static readonly AdmissionStore Sqlite = new OnSqlite();

    /// <summary>Selects all limits with their numbers of runs at once, for hosts and operators.</summary>
    public static readonly Sql WholeLimits = $"SELECT id, max_runs, max_usd, at_once FROM coordination.admission_limit ORDER BY id";

    /// <summary>Selects all limits for a client, which queues no runs and may be newer than the schema.</summary>
    public abstract Sql Limits { get; }

    public static AdmissionStore Of(SqlDialect sql) => sql.IsSqlite ? Sqlite : Postgres;

    public static AdmissionLimit ReadLimit(Row row) =>
        new(row.Text("id"), row.IntOrNull("max_runs"), row.LongOrNull("max_usd")) { AtOnce = row.IntOrNull("at_once") };

    /// <summary>A condition for the slots whose submission was lost or is a dead letter. If it arrives after all, the host checks it again.</summary>
    public static Sql IsAbandoned(TimeSpan after) =>
        $"""
            at < (SELECT {-after:fromNow})
              AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = admission_slot.run_id AND r.ended_at IS NULL)
              AND run_id NOT IN (SELECT o.group_id FROM coordination.outbox o
                WHERE o.due_at < (SELECT {after:fromNow}) AND o.message_type LIKE 'run.submit.%' AND o.group_id IS NOT NULL)
            """;

    /// <summary>Takes a slot, unless the request repeats or joins an accepted one. The last statement may select a refusal.</summary>
    /// <returns>The statements; the column <c>verdict</c> is <see cref="Admitted"/>, <see cref="Spending"/> or <c>runs</c>.</returns>
    public abstract IEnumerable<Sql> Take(AdmissionRequest request, AdmissionBound bound, bool mayLock);

    /// <summary>Takes slots on PostgreSQL in the given order, and selects the verdict of each. The lock timeout lasts for the transaction.</summary>
    public static Sql TakeMany(IEnumerable<(AdmissionRequest Request, AdmissionBound Bound)> slots, TimeSpan lockTimeout)
    {
        var rows = JsonSerializer.Serialize(
            slots.Select(slot => new
            {
                run = slot.Request.Submission.RunId,
                tenant = slot.Request.Tenant,
                requester = slot.Request.Submission.Requester,
                scope = slot.Request.Submission.BusinessScope,
                bucket = slot.Bound.Bucket,
                runs = slot.Bound.Runs?.MaxRuns,
                usd = slot.Bound.Spending?.MaxMicroUsd,
            })
        );
        return $"""
            SELECT coordination.admission_take(s.run, s.tenant, s.requester, s.scope, s.bucket, s.runs, s.usd, TRUE) AS verdict
            FROM json_to_recordset(CAST({rows} AS json)) AS s(run uuid, tenant text, requester text, scope text, bucket text, runs integer, usd bigint)
            WHERE (SELECT set_config('lock_timeout', CAST({(long)lockTimeout.TotalMilliseconds} AS text), TRUE)) IS NOT NULL
            """;
    }

    /// <summary>Records refusals for the monitor.</summary>
    public abstract Sql Refused(string limitId, int times);

    /// <summary>Calls functions that check the login, because teams have no right to the tables.</summary>
    private sealed class OnPostgres : AdmissionStore
    {
        public override Sql Limits => $"SELECT *, CAST(NULL AS integer) AS at_once FROM coordination.admission_limits()";

        public override IEnumerable<Sql> Take(AdmissionRequest request, AdmissionBound bound, bool mayLock)
        {
            var (run, tenant, _) = request;
            yield return $"""
                SELECT coordination.admission_take({run.RunId}, {tenant}, {run.Requester}, {run.BusinessScope},
                  {bound.Bucket}, {bound.Runs?.MaxRuns}, {bound.Spending?.MaxMicroUsd}, {mayLock}) AS verdict
                """;
        }

        public override Sql Refused(string limitId, int times) => $"SELECT coordination.admission_refused({limitId}, {times})";
    }

    /// <summary>SQLite has one writer and no logins.</summary>
    private sealed class OnSqlite : AdmissionStore
    {
        public override Sql Limits => $"SELECT id, max_runs, max_usd, NULL AS at_once FROM admission_limit";

        public override IEnumerable<Sql> Take(AdmissionRequest request, AdmissionBound bound, bool mayLock)
        {
            var (run, tenant, _) = request;
            Sql today = $"(SELECT {Sql.Now} / 86400000000 * 86400000000)";
            Sql verdict = $"""
                CASE WHEN EXISTS (SELECT 1 FROM admission_slot WHERE run_id = {run.RunId} AND bucket = {bound.Bucket})
                    OR EXISTS (SELECT 1 FROM run WHERE run_id = {run.RunId})
                    OR EXISTS (SELECT 1 FROM erasure WHERE id = {run.RunId})
                    OR EXISTS (SELECT 1 FROM run_join WHERE run_id = {run.RunId} AND {run.BusinessScope} IS NOT NULL)
                    OR EXISTS (SELECT 1 FROM run_scope WHERE tenant = {tenant} AND requester = {run.Requester} AND scope = {run.BusinessScope})
                    THEN 'admitted'
                  WHEN {bound.Spending?.MaxMicroUsd} <= (SELECT sum(usd) FROM (
                    SELECT usd FROM spend_day WHERE day = {today} AND tenant = {tenant} AND requester = {run.Requester}
                    UNION ALL SELECT usd FROM admission_erased_spend
                    WHERE day = {today} AND tenant = {tenant} AND caller = {AdmissionRules.DigestOf(run.Requester)})) THEN 'spending'
                  WHEN {bound.Runs?.MaxRuns} <= (SELECT count(*) FROM (SELECT 1 FROM admission_slot
                    WHERE bucket = {bound.Bucket} LIMIT {bound.Runs?.MaxRuns ?? 0})) THEN 'runs' END
                """;
            yield return $"INSERT INTO admission_slot (run_id, bucket, at) SELECT {run.RunId}, {bound.Bucket}, {Sql.Now} WHERE {verdict} IS NULL";
            yield return $"SELECT COALESCE({verdict}, 'runs') AS verdict";
        }

        public override Sql Refused(string limitId, int times) =>
            $"INSERT INTO admission_refusal (limit_id, at, refusals) VALUES ({limitId}, {Sql.Now}, {times})";
    }
}
