using System.Text.Json;
using Npgsql;

namespace Coordination.Host.Runs;

/// <summary>Reads runs through the stable views <c>coord_v1_*</c>.</summary>
internal sealed class RunViews(NpgsqlDataSource database)
{
    private const string Wait =
        "left join lateral (select * from coordination.coord_v1_waits w where w.run_id = r.run_id offset 0) w on w.step_id = s.step_id";

    private const string OpenClaim =
        "left join coordination.coord_v1_claims c on c.run_id = s.run_id and c.step_id = s.step_id and c.attempt = s.attempt and c.state = 'open'";

    private const string IsHeld = "c.expires_at > clock_timestamp()";

    private const string BallotsForPeople = "coordination.coord_v1_open_ballots b where b.status = 'people'";

    private const string RunColumns = $"""
        run_id, name, status, reason, requester, business_scope, accepted_at, ended_at, deadline_at, failed_step, compensated, outputs, joined_run_id,
        case when ended_at is null then (
          select coalesce(w.waits_for, s.waiting_on) || case when c.owner is null then '' when {IsHeld} then ', running' else ', whose worker is gone' end
          from coordination.coord_v1_steps s {OpenClaim} {Wait}
          where s.run_id = coalesce(r.joined_run_id, r.run_id) and s.waiting_on is not null
          order by s.status = 'pending' and w.reason is null, s.position limit 1) end,
        not_compensated, tenant, priority, fairness_key
        """;

    public async Task<IReadOnlyList<RunRow>> ListAsync(IReadOnlyCollection<string> statuses, int limit, CancellationToken cancellationToken)
    {
        await using var command = database.CreateCommand(
            $"""
            select {RunColumns} from coordination.coord_v1_runs r
            where cardinality($1::text[]) = 0 or status = any($1)
              or ('{RunStatus.Waiting}' = any($1) and ended_at is null
                and (exists (select from coordination.coord_v1_steps s where s.run_id = r.run_id and s.question_id is not null)
                  or run_id in (select b.run_id from {BallotsForPeople})))
            order by accepted_at desc limit $2
            """
        );
        command.Parameters.Add(new NpgsqlParameter<string[]> { TypedValue = [.. statuses] });
        command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = limit });
        return await ReadAsync(command, Run, cancellationToken);
    }

    /// <summary>What people are asked in these runs.</summary>
    public async Task<IReadOnlyList<QuestionRow>> QuestionsAsync(IReadOnlyCollection<Guid> runs, CancellationToken cancellationToken)
    {
        await using var command = database.CreateCommand(
            "select run_id, step_id, question_id from coordination.coord_v1_steps where run_id = any($1) and question_id is not null order by run_id desc, position"
        );
        command.Parameters.Add(new NpgsqlParameter<Guid[]> { TypedValue = [.. runs] });
        return await ReadAsync(command, row => new QuestionRow(row.GetGuid(0), row.GetString(1), row.GetString(2)), cancellationToken);
    }

    /// <summary>Lists the ballots of these runs that wait for a person.</summary>
    public async Task<IReadOnlyList<Guid>> BallotsForPeopleAsync(IReadOnlyCollection<Guid> runs, CancellationToken cancellationToken)
    {
        await using var command = database.CreateCommand(
            $"select b.ballot_id from {BallotsForPeople} and b.run_id = any($1) order by b.run_id desc, b.opened_at"
        );
        command.Parameters.Add(new NpgsqlParameter<Guid[]> { TypedValue = [.. runs] });
        return await ReadAsync(command, row => row.GetGuid(0), cancellationToken);
    }

    public async Task<RunRow?> FindAsync(Guid runId, CancellationToken cancellationToken)
    {
        await using var command = Of(runId, $"select {RunColumns} from coordination.coord_v1_runs r where run_id = $1");
        return await ReadAsync(command, Run, cancellationToken) is [var run, ..] ? run : null;
    }

    public async Task<IReadOnlyList<StepRow>> StepsAsync(Guid runId, CancellationToken cancellationToken)
    {
        await using var command = Of(
            runId,
            $"""
            select s.step_id, s.agent_type, s.status, s.attempt, s.reason, s.detail,
              coalesce(w.waits_for, s.waiting_on),
              s.question_id, s.percent, s.note, s.in_doubt, s.started_at, s.ended_at, s.waited_ms, s.worked_ms,
              case when c.owner is not null then c.claimed_at end, case when c.owner is not null then not {IsHeld} end, w.reason, w.ends_at
            from (select $1 as run_id) r cross join coordination.coord_v1_steps s {OpenClaim} {Wait}
            where s.run_id = $1 order by s.position
            """
        );
        return await ReadAsync(command, Step, cancellationToken);
    }

    /// <summary>What happened to a run after the entry <paramref name="after"/>, in order.</summary>
    public async Task<IReadOnlyList<HistoryRow>> HistoryAsync(Guid runId, long after, CancellationToken cancellationToken)
    {
        await using var command = Of(
            runId,
            "select id, at, event, step_id, attempt, detail from coordination.coord_v1_history where run_id = $1 and id > $2 order by id limit 1000"
        );
        command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = after });
        return await ReadAsync(
            command,
            row => new HistoryRow(
                row.GetInt64(0),
                row.GetFieldValue<DateTimeOffset>(1),
                row.GetString(2),
                Text(row, 3),
                row.IsDBNull(4) ? null : row.GetInt32(4),
                Json(row, 5)
            ),
            cancellationToken
        );
    }

    private NpgsqlCommand Of(Guid runId, string sql)
    {
        var command = database.CreateCommand(sql);
        command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = runId });
        return command;
    }

    private static RunRow Run(NpgsqlDataReader row) =>
        new()
        {
            RunId = row.GetGuid(0),
            Name = row.GetString(1),
            Status = row.GetString(2),
            Reason = Text(row, 3),
            Requester = row.GetString(4),
            BusinessScope = Text(row, 5),
            AcceptedAt = row.GetFieldValue<DateTimeOffset>(6),
            EndedAt = Time(row, 7),
            DeadlineAt = Time(row, 8),
            FailedStep = Text(row, 9),
            Compensated = Json(row, 10),
            Outputs = Json(row, 11),
            JoinedRunId = row.IsDBNull(12) ? null : row.GetGuid(12),
            WaitsFor = Text(row, 13),
            NotCompensated = Json(row, 14),
            Tenant = row.GetString(15),
            Priority = row.GetString(16),
            FairnessKey = Text(row, 17),
        };

    private static StepRow Step(NpgsqlDataReader row) =>
        new()
        {
            StepId = row.GetString(0),
            AgentType = row.GetString(1),
            Status = row.GetString(2),
            Attempt = row.IsDBNull(3) ? 0 : row.GetInt32(3),
            Reason = Text(row, 4),
            Detail = Text(row, 5),
            WaitingOn = Text(row, 6),
            QuestionId = Text(row, 7),
            Percent = row.IsDBNull(8) ? null : row.GetInt32(8),
            Note = Text(row, 9),
            InDoubt = row.GetBoolean(10),
            StartedAt = Time(row, 11),
            EndedAt = Time(row, 12),
            WaitedMs = row.IsDBNull(13) ? null : row.GetInt64(13),
            WorkedMs = row.IsDBNull(14) ? null : row.GetInt64(14),
            TakenAt = Time(row, 15),
            WorkerIsGone = row.IsDBNull(16) ? null : row.GetBoolean(16),
            WaitReason = Text(row, 17),
            WaitEndsAt = Time(row, 18),
        };

    private static async Task<IReadOnlyList<T>> ReadAsync<T>(
        NpgsqlCommand command,
        Func<NpgsqlDataReader, T> read,
        CancellationToken cancellationToken
    )
    {
        var rows = new List<T>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(read(reader));
        return rows;
    }

    private static string? Text(NpgsqlDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);

    private static DateTimeOffset? Time(NpgsqlDataReader row, int column) =>
        row.IsDBNull(column) ? null : row.GetFieldValue<DateTimeOffset>(column);

    private static JsonElement? Json(NpgsqlDataReader row, int column) =>
        row.IsDBNull(column) ? null : JsonSerializer.Deserialize<JsonElement>(row.GetString(column));
}
