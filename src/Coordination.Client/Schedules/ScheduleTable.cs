using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The SQL of the table <c>schedule</c>. The row of a deleted schedule stays for a while, without its plan, to remember the last handled occurrence.</summary>
internal sealed class ScheduleTable(SqlDialect sql)
{
    private const string Columns =
        "id, tenant, name, cron, zone, overlap, catch_up_ms, deadline_ms, priority, fairness_key, plan_name, next_at, handled_at, paused, skipped, missed, deleted_at";

    /// <summary>How long a submission without a trace in the database counts as pending.</summary>
    private const long InTransitMs = 600_000;

    /// <summary>Locks a schedule, which may be deleted.</summary>
    public static Task<Schedule?> LockAsync(IUnitOfWork work, string tenant, string name, CancellationToken cancellationToken) =>
        FindAsync(work, $"tenant = {tenant} AND name = {name} {Sql.ForUpdate}", cancellationToken);

    /// <summary>Locks a schedule, unless another transaction has locked it.</summary>
    public static Task<Schedule?> TryLockAsync(IUnitOfWork work, Guid id, CancellationToken cancellationToken) =>
        FindAsync(work, $"id = {id} {Sql.ForUpdateSkipLocked}", cancellationToken);

    /// <summary>Inserts the row as deleted, unless it exists, so that concurrent first puts have a row to lock.</summary>
    public static async Task ReserveAsync(IUnitOfWork work, Schedule schedule, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            $"""
            INSERT INTO coordination.schedule (id, tenant, name, cron, zone, overlap, catch_up_ms, plan_name, plan, deleted_at)
            VALUES ({schedule.Id}, {schedule.Tenant}, {schedule.Name}, '', '', 'skip', 0, '', '', {Sql.Now}) ON CONFLICT DO NOTHING RETURNING 1
            """,
            _ => true,
            cancellationToken
        );

    public static async Task<long> CountAsync(IUnitOfWork work, CancellationToken cancellationToken) =>
        (
            await work.QueryAsync(
                $"SELECT count(*) AS total FROM coordination.schedule WHERE deleted_at IS NULL",
                row => row.Long("total"),
                cancellationToken
            )
        )[0];

    /// <summary>Returns the unfinished run that holds the schedule's business scope, if any.</summary>
    public static async Task<Guid?> RunningAsync(IUnitOfWork work, Schedule schedule, CancellationToken cancellationToken)
    {
        var (requester, scope) = (ScheduleRuns.Requester(schedule.Name), ScheduleRuns.Scope(schedule.Id));
        Sql query =
            $"SELECT run_id FROM coordination.run_scope WHERE tenant = {schedule.Tenant} AND requester = {requester} AND scope = {scope}";
        return await work.QueryAsync(query, row => row.Id("run_id"), cancellationToken) is [var run] ? run : null;
    }

    /// <summary>Returns the schedules with the earliest next occurrences.</summary>
    public Task<IReadOnlyList<(Guid Id, string Tenant, string Name, DateTimeOffset NextAt)>> NextAsync(
        IUnitOfWorkFactory units,
        Guid[] except,
        int limit,
        CancellationToken cancellationToken
    ) =>
        units.QueryAsync(
            sql.Statement(
                $"""
                SELECT id, tenant, name, next_at FROM coordination.schedule
                WHERE next_at IS NOT NULL AND NOT (id {except:in}) ORDER BY next_at LIMIT {limit:literal}
                """
            ),
            sql.ByName(row => (row.Id("id"), row.Text("tenant"), row.Text("name"), row.Time("next_at"))),
            cancellationToken
        );

    public static Sql Define(Schedule schedule)
    {
        var options = schedule.Options;
        var (catchUp, deadline) = ((long)options.CatchUp.TotalMilliseconds, (long?)options.Deadline?.TotalMilliseconds);
        var priority = options.Priority is { } set ? EnumNames.Of(set) : null;
        return $"""
            UPDATE coordination.schedule SET cron = {options.Cron}, zone = {options.Zone}, overlap = {EnumNames.Of(options.Overlap)},
              catch_up_ms = {catchUp}, deadline_ms = {deadline}, priority = {priority}, fairness_key = {options.FairnessKey},
              plan_name = {schedule.PlanName}, plan = {schedule.Plan}, deleted_at = NULL
            WHERE id = {schedule.Id}
            """;
    }

    public static Sql Move(Guid id, ScheduleState state) =>
        $"""
            UPDATE coordination.schedule SET next_at = {state.NextAt}, handled_at = {state.HandledAt}, paused = {state.IsPaused},
              skipped = {state.Skipped}, missed = {state.Missed}, error = NULL
            WHERE id = {id}
            """;

    public static Sql Submitted(Guid id, Guid runId, DateTimeOffset occurrence) =>
        $"UPDATE coordination.schedule SET last_run_id = {runId}, last_run_at = {occurrence}, last_submitted_at = {Sql.Now} WHERE id = {id}";

    /// <summary>Counts an occurrence whose submission joined an earlier run, because that run was still in transit when the occurrence was handled.</summary>
    public Statement Joined(Guid id) =>
        sql.Statement($"UPDATE coordination.schedule SET skipped = skipped + 1 WHERE id = {id} AND deleted_at IS NULL");

    /// <summary>Records why an occurrence could not be handled, unless another host has handled it meanwhile.</summary>
    public Statement Failed(Guid id, DateTimeOffset occurrence, string error)
    {
        var text = Text.Bounded(error, 500);
        return sql.Statement(
            $"UPDATE coordination.schedule SET error = {text} WHERE id = {id} AND next_at = {occurrence} AND (error IS NULL OR error <> {text})"
        );
    }

    public static Sql Delete(Guid id) =>
        $"""
            UPDATE coordination.schedule SET deleted_at = {Sql.Now}, plan = '', last_run_id = NULL, last_run_at = NULL, last_submitted_at = NULL
            WHERE id = {id}
            """;

    /// <summary>Removes rows that were deleted so long ago that none of their runs can be unfinished by the default limits.</summary>
    public Statement Purge() => sql.DeleteSome("schedule", $"deleted_at < (SELECT {TimeSpan.FromDays(-31):fromNow})", limit: 100);

    /// <summary>A query for <see cref="ReadInfo"/> with the columns <c>tenant</c> and <c>name</c>, to which the caller appends its WHERE clause.</summary>
    public string Infos(bool withPlan) =>
        $"""
            SELECT * FROM (SELECT {string.Join(", ", Columns.Split(", ").Select(column => $"s.{column}"))},
              {(withPlan ? "s.plan" : "''")} AS plan, s.error,
              COALESCE(r.run_id, s.last_run_id) AS run_id, s.last_run_at, lower(r.status) AS status, r.reason,
              (SELECT j.problems FROM {sql.Table("run_rejection")} j WHERE r.run_id IS NULL AND j.run_id = s.last_run_id
                ORDER BY j.at DESC LIMIT 1) AS problems,
              d.reason AS letter_reason, d.detail AS letter_detail,
              CASE WHEN r.run_id IS NOT NULL OR s.last_run_id IS NULL THEN FALSE
                ELSE s.last_submitted_at > (SELECT {sql.NowPlus($"-{InTransitMs}")})
                  OR s.last_run_id IN (SELECT o.group_id FROM {sql.Table("outbox")} o WHERE o.token IS NULL
                  AND o.group_id IS NOT NULL) END AS is_pending
              FROM {sql.Table("schedule")} s
              LEFT JOIN {sql.Table("run")} r ON r.run_id = COALESCE((SELECT j.joined_run_id FROM {sql.Table("run_join")} j
                WHERE j.run_id = s.last_run_id), s.last_run_id)
              LEFT JOIN {sql.Table("dead_letter")} d ON d.id = (
                SELECT max(l.id) FROM {sql.Table("own_submission_letter")} l WHERE r.run_id IS NULL AND l.group_id = s.last_run_id)
              WHERE s.deleted_at IS NULL) AS schedules
            """;

    public ScheduleInfo ReadInfo(DbDataReader reader)
    {
        var row = new Row(sql, reader);
        var schedule = Read(row);
        var next = schedule.State.NextAt;
        return new ScheduleInfo
        {
            Tenant = schedule.Tenant,
            Name = schedule.Name,
            Options = schedule.Options,
            PlanName = schedule.PlanName,
            Plan = schedule.Plan.Length == 0 ? null : JsonSerializer.Deserialize<RunPlan>(schedule.Plan, ContractJson.Options),
            IsPaused = schedule.State.IsPaused,
            NextTimes =
                next is null ? []
                : CronTimes.TryParse(schedule.Options) is { } times ? [.. times.From(next).Take(5).Select(times.InZone)]
                : [next.Value],
            LastRun = row.IsNull("run_id") ? null : ReadRun(row),
            Skipped = schedule.State.Skipped,
            Missed = schedule.State.Missed,
            Error = row.TextOrNull("error"),
        };
    }

    private static async Task<Schedule?> FindAsync(IUnitOfWork work, Sql condition, CancellationToken cancellationToken)
    {
        Sql query = $"SELECT {Sql.Raw(Columns)}, plan FROM coordination.schedule WHERE {condition}";
        return await work.QueryAsync(query, Read, cancellationToken) is [var schedule] ? schedule : null;
    }

    private static ScheduledRun ReadRun(Row row)
    {
        var problem = row.TextOrNull("problems") is { } json
            ? JsonSerializer.Deserialize<List<Problem>>(json, JsonSerializerOptions.Web)![0]
            : null;
        var (status, reason, detail) =
            row.TextOrNull("status") is { } ofRun ? (ofRun, row.TextOrNull("reason"), null)
            : problem is not null ? ("rejected", problem.Code, problem.Message)
            : row.TextOrNull("letter_reason") is { } ofLetter ? ("dead-letter", ofLetter, row.TextOrNull("letter_detail"))
            : (row.Bool("is_pending") ? "pending" : "unknown", (string?)null, (string?)null);
        return new ScheduledRun
        {
            RunId = row.Id("run_id"),
            ScheduledAt = row.Time("last_run_at"),
            Status = status,
            Reason = reason,
            Detail = detail,
        };
    }

    private static Schedule Read(Row row) =>
        new(
            row.Id("id"),
            row.Text("name"),
            new ScheduleOptions
            {
                Tenant = row.Text("tenant"),
                Cron = row.Text("cron"),
                Zone = row.Text("zone"),
                Overlap = Enum.Parse<ScheduleOverlap>(row.Text("overlap"), ignoreCase: true),
                CatchUp = TimeSpan.FromMilliseconds(row.Long("catch_up_ms")),
                Deadline = row.LongOrNull("deadline_ms") is { } deadline ? TimeSpan.FromMilliseconds(deadline) : null,
                Priority = row.TextOrNull("priority") is { } priority ? Enum.Parse<RunPriority>(priority, ignoreCase: true) : null,
                FairnessKey = row.TextOrNull("fairness_key"),
            },
            row.Text("plan_name"),
            row.Text("plan")
        )
        {
            State = new ScheduleState
            {
                NextAt = row.TimeOrNull("next_at"),
                HandledAt = row.TimeOrNull("handled_at"),
                IsPaused = row.Bool("paused"),
                Skipped = row.Long("skipped"),
                Missed = row.Long("missed"),
            },
            IsDeleted = !row.IsNull("deleted_at"),
        };
}
