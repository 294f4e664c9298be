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

    private readonly string table = sql.Table("schedule");

    /// <summary>Locks a schedule, which may be deleted.</summary>
    public async Task<Schedule?> LockAsync(IUnitOfWork work, string tenant, string name, CancellationToken cancellationToken)
    {
        var query = new Statement(
            $"SELECT {Columns}, plan FROM {table} WHERE tenant = @tenant AND name = @name {sql.ForUpdate}",
            Key(tenant, name)
        );
        return await work.QueryAsync(query, Read, cancellationToken) is [var row] ? row : null;
    }

    /// <summary>Locks a schedule, unless another transaction has locked it.</summary>
    public async Task<Schedule?> TryLockAsync(IUnitOfWork work, Guid id, CancellationToken cancellationToken)
    {
        var query = new Statement($"SELECT {Columns}, plan FROM {table} WHERE id = @id {sql.ForUpdateSkipLocked}", Id(id));
        return await work.QueryAsync(query, Read, cancellationToken) is [var row] ? row : null;
    }

    /// <summary>Inserts the row as deleted, unless it exists, so that concurrent first puts have a row to lock.</summary>
    public async Task ReserveAsync(IUnitOfWork work, Schedule schedule, CancellationToken cancellationToken) =>
        await work.QueryAsync(
            new Statement(
                $"""
                INSERT INTO {table} (id, tenant, name, cron, zone, overlap, catch_up_ms, plan_name, plan, deleted_at)
                VALUES (@id, @tenant, @name, '', '', 'skip', 0, '', '', {sql.Now}) ON CONFLICT DO NOTHING RETURNING name
                """,
                [Id(schedule.Id), .. Key(schedule.Tenant, schedule.Name)]
            ),
            row => row.GetString(0),
            cancellationToken
        );

    public async Task<long> CountAsync(IUnitOfWork work, CancellationToken cancellationToken) =>
        (
            await work.QueryAsync(
                new Statement($"SELECT count(*) FROM {table} WHERE deleted_at IS NULL"),
                row => row.GetInt64(0),
                cancellationToken
            )
        )[0];

    /// <summary>Returns the unfinished run that holds the schedule's business scope, if any.</summary>
    public async Task<Guid?> RunningAsync(IUnitOfWork work, Schedule schedule, CancellationToken cancellationToken)
    {
        var query = new Statement(
            $"SELECT run_id FROM {sql.Table("run_scope")} WHERE tenant = @tenant AND requester = @requester AND scope = @scope",
            ("tenant", schedule.Tenant, ColumnKind.Text),
            ("requester", ScheduleRuns.Requester(schedule.Name), ColumnKind.Text),
            ("scope", ScheduleRuns.Scope(schedule.Id), ColumnKind.Text)
        );
        return await work.QueryAsync(query, row => sql.ReadGuid(row, 0), cancellationToken) is [var run] ? run : null;
    }

    /// <summary>Returns the schedules with the earliest next occurrences.</summary>
    public Task<IReadOnlyList<(Guid Id, string Tenant, string Name, DateTimeOffset NextAt)>> NextAsync(
        IUnitOfWorkFactory units,
        Guid[] except,
        int limit,
        CancellationToken cancellationToken
    ) =>
        units.QueryAsync(
            new Statement(
                $"SELECT id, tenant, name, next_at FROM {table} WHERE next_at IS NOT NULL AND NOT ({sql.AnyOf("id", "@except")}) ORDER BY next_at LIMIT {limit}",
                ("except", except, ColumnKind.Uuid)
            ),
            row => (sql.ReadGuid(row, 0), row.GetString(1), row.GetString(2), sql.ReadTime(row, 3)),
            cancellationToken
        );

    public Statement Define(Schedule schedule) =>
        new(
            $"""
            UPDATE {table} SET cron = @cron, zone = @zone, overlap = @overlap, catch_up_ms = @catch_up, deadline_ms = @deadline, priority = @priority,
              fairness_key = @fairness_key, plan_name = @plan_name, plan = @plan, deleted_at = NULL WHERE id = @id
            """,
            Id(schedule.Id),
            ("cron", schedule.Options.Cron, ColumnKind.Text),
            ("zone", schedule.Options.Zone, ColumnKind.Text),
            ("overlap", EnumNames.Of(schedule.Options.Overlap), ColumnKind.Text),
            ("catch_up", (long)schedule.Options.CatchUp.TotalMilliseconds, ColumnKind.Int64),
            ("deadline", (long?)schedule.Options.Deadline?.TotalMilliseconds, ColumnKind.Int64),
            ("priority", schedule.Options.Priority is { } priority ? EnumNames.Of(priority) : null, ColumnKind.Text),
            ("fairness_key", schedule.Options.FairnessKey, ColumnKind.Text),
            ("plan_name", schedule.PlanName, ColumnKind.Text),
            ("plan", schedule.Plan, ColumnKind.Text)
        );

    public Statement Move(Guid id, ScheduleState state) =>
        new(
            $"UPDATE {table} SET next_at = @next, handled_at = @handled, paused = @paused, skipped = @skipped, missed = @missed, error = NULL WHERE id = @id",
            Id(id),
            ("next", state.NextAt, ColumnKind.Time),
            ("handled", state.HandledAt, ColumnKind.Time),
            ("paused", state.IsPaused, ColumnKind.Bool),
            ("skipped", state.Skipped, ColumnKind.Int64),
            ("missed", state.Missed, ColumnKind.Int64)
        );

    public Statement Submitted(Guid id, Guid runId, DateTimeOffset occurrence) =>
        new(
            $"UPDATE {table} SET last_run_id = @run, last_run_at = @at, last_submitted_at = {sql.Now} WHERE id = @id",
            Id(id),
            ("run", runId, ColumnKind.Uuid),
            ("at", occurrence.ToUniversalTime(), ColumnKind.Time)
        );

    /// <summary>Counts an occurrence whose submission joined an earlier run, because that run was still in transit when the occurrence was handled.</summary>
    public Statement Joined(Guid id) => new($"UPDATE {table} SET skipped = skipped + 1 WHERE id = @id AND deleted_at IS NULL", Id(id));

    /// <summary>Records why an occurrence could not be handled, unless another host has handled it meanwhile.</summary>
    public Statement Failed(Guid id, DateTimeOffset occurrence, string error) =>
        new(
            $"UPDATE {table} SET error = @error WHERE id = @id AND next_at = @at AND (error IS NULL OR error <> @error)",
            Id(id),
            ("at", occurrence, ColumnKind.Time),
            ("error", Text.Bounded(error, 500), ColumnKind.Text)
        );

    public Statement Delete(Guid id) =>
        new(
            $"UPDATE {table} SET deleted_at = {sql.Now}, plan = '', last_run_id = NULL, last_run_at = NULL, last_submitted_at = NULL WHERE id = @id",
            Id(id)
        );

    /// <summary>Removes rows that were deleted so long ago that none of their runs can be unfinished by the default limits.</summary>
    public Statement Purge() =>
        new(
            sql.DeleteSome(table, $"deleted_at < (SELECT {sql.NowPlus("@keep")})"),
            ("keep", -(long)TimeSpan.FromDays(31).TotalMilliseconds, ColumnKind.Int64),
            ("limit", 100, ColumnKind.Int32)
        );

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
              FROM {table} s
              LEFT JOIN {sql.Table("run")} r ON r.run_id = COALESCE((SELECT j.joined_run_id FROM {sql.Table("run_join")} j
                WHERE j.run_id = s.last_run_id), s.last_run_id)
              LEFT JOIN {sql.Table("dead_letter")} d ON d.id = (
                SELECT max(l.id) FROM {sql.Table("own_submission_letter")} l WHERE r.run_id IS NULL AND l.group_id = s.last_run_id)
              WHERE s.deleted_at IS NULL) AS schedules
            """;

    public ScheduleInfo ReadInfo(DbDataReader row)
    {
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
            LastRun = row.IsDBNull(19) ? null : ReadRun(row),
            Skipped = schedule.State.Skipped,
            Missed = schedule.State.Missed,
            Error = Optional(row, 18),
        };
    }

    public static StatementParameter[] Key(string tenant, string name) =>
        [("tenant", tenant, ColumnKind.Text), ("name", name, ColumnKind.Text)];

    private ScheduledRun ReadRun(DbDataReader row)
    {
        var problem = Optional(row, 23) is { } json ? JsonSerializer.Deserialize<List<Problem>>(json, JsonSerializerOptions.Web)![0] : null;
        var (status, reason, detail) =
            Optional(row, 21) is { } ofRun ? (ofRun, Optional(row, 22), null)
            : problem is not null ? ("rejected", problem.Code, problem.Message)
            : Optional(row, 24) is { } ofLetter ? ("dead-letter", ofLetter, Optional(row, 25))
            : (row.GetBoolean(26) ? "pending" : "unknown", (string?)null, (string?)null);
        return new ScheduledRun
        {
            RunId = sql.ReadGuid(row, 19),
            ScheduledAt = sql.ReadTime(row, 20),
            Status = status,
            Reason = reason,
            Detail = detail,
        };
    }

    private Schedule Read(DbDataReader row) =>
        new(
            sql.ReadGuid(row, 0),
            row.GetString(2),
            new ScheduleOptions
            {
                Tenant = row.GetString(1),
                Cron = row.GetString(3),
                Zone = row.GetString(4),
                Overlap = Enum.Parse<ScheduleOverlap>(row.GetString(5), ignoreCase: true),
                CatchUp = TimeSpan.FromMilliseconds(row.GetInt64(6)),
                Deadline = row.IsDBNull(7) ? null : TimeSpan.FromMilliseconds(row.GetInt64(7)),
                Priority = Optional(row, 8) is { } priority ? Enum.Parse<RunPriority>(priority, ignoreCase: true) : null,
                FairnessKey = Optional(row, 9),
            },
            row.GetString(10),
            row.GetString(17)
        )
        {
            State = new ScheduleState
            {
                NextAt = row.IsDBNull(11) ? null : sql.ReadTime(row, 11),
                HandledAt = row.IsDBNull(12) ? null : sql.ReadTime(row, 12),
                IsPaused = row.GetBoolean(13),
                Skipped = row.GetInt64(14),
                Missed = row.GetInt64(15),
            },
            IsDeleted = !row.IsDBNull(16),
        };

    private static StatementParameter Id(Guid id) => ("id", id, ColumnKind.Uuid);

    private static string? Optional(DbDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);
}
