using System.Net;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Reads what a run's page shows, by the run's key through the stable views.</summary>
internal sealed class RunPageReads(Reads reads, RunListReads list)
{
    private const int MostEntries = 20_000;
    private const int MostBodies = 100;
    private readonly SqlDialect sql = reads.Dialect;
    private readonly ProjectionReads sources = new(reads, reads.IsPostgres);
    private readonly BodyReader bodies = reads.Bodies;

    public MarkReads Marks { get; } = new(reads);

    /// <summary>The run, or the run a submission joined.</summary>
    /// <exception cref="Refusal">There is none.</exception>
    public async Task<RunFile> FileAsync(Guid asked, CancellationToken cancellationToken)
    {
        var found = await reads.QueryAsync(
            new Statement(
                "SELECT run_id, tenant, name, status, reason, requester, business_scope, accepted_at, deadline_at, ended_at, failed_step, compensated, "
                    + $"transaction_id, joined_run_id, priority, fairness_key, locks FROM {sql.Table("coord_v1_runs")} WHERE run_id = @run",
                ("run", asked, ColumnKind.Uuid)
            ),
            row =>
                (
                    Run: new RunRow(
                        sql.Id(row, 13) ?? sql.ReadGuid(row, 0),
                        row.GetString(1),
                        row.GetString(2),
                        row.GetString(3),
                        row.Text(4),
                        row.GetString(5),
                        row.Text(6),
                        sql.ReadTime(row, 7),
                        sql.Time(row, 8),
                        sql.Time(row, 9),
                        row.Text(10),
                        row.Texts(11),
                        sql.ReadGuid(row, 12)
                    )
                    {
                        Priority = row.GetString(14),
                        FairnessKey = row.Text(15),
                        Locks = row.Texts(16),
                    },
                    Joined: row.IsDBNull(13) ? (Guid?)null : asked
                ),
            cancellationToken
        );
        if (found is not [var (run, joined), ..])
            throw await MissingAsync(asked, cancellationToken);
        var id = new StatementParameter("run", run.RunId, ColumnKind.Uuid);
        return new RunFile(
            run,
            joined,
            await PlanAsync(id, cancellationToken),
            await StepsAsync(id, cancellationToken),
            await HistoryAsync(id, cancellationToken)
        );
    }

    /// <summary>The run as the list shows it, and its trace. Made now, but for whether it is stuck, which the list has found out.</summary>
    public async Task<(RunSummary Run, string? TraceId)> SummaryAsync(Guid runId, CancellationToken cancellationToken)
    {
        var source = await sources.SourcesAsync([runId], cancellationToken);
        if (source is not [var run])
            throw Refusal.NotFound($"There is no run {runId}.");
        var sums = await sources.SumsAsync([runId], cancellationToken);
        var listed = await list.FindAsync(runId, cancellationToken);
        var asking = await sources.AskingPeopleAsync([runId], cancellationToken);
        var summary = RunProjection.Of(
            run,
            sums.GetValueOrDefault(runId, RunSums.None),
            listed?.Stuck,
            listed?.Version ?? 0,
            asking.Contains(runId)
        );
        summary = summary with { Marks = (await Marks.OfAsync([runId], cancellationToken)).GetValueOrDefault(runId) };
        // Unlike the list, the page includes calls that no host has settled yet.
        var cost = await reads.QueryAsync(
            new Statement($"SELECT {BudgetStore.CostOfRun(sql, "@run")}", ("run", runId, ColumnKind.Uuid)),
            row => RunCost.Parse(row.Text(0)),
            cancellationToken
        );
        return ((await list.WithWaitsAsync([summary.With(cost[0])], cancellationToken))[0], run.TraceId);
    }

    public async Task<(long Input, long Output, Spend Cost)> SpentAsync(RunFile file, CancellationToken cancellationToken) =>
        (
            await reads.QueryAsync(
                new Statement(
                    "SELECT CAST(coalesce(sum(input_tokens), 0) AS bigint), CAST(coalesce(sum(output_tokens), 0) AS bigint), CAST(coalesce(sum(cost_micro_usd), 0) AS bigint), "
                        + $"count(*), {CostNotes.CountUnknown} FROM {sql.Table("coord_v1_journal")} WHERE run_id = @run AND model IS NOT NULL"
                        + (file.Moment is null ? "" : " AND at <= @until"),
                    [("run", file.Run.RunId, ColumnKind.Uuid), .. Until(file)]
                ),
                row =>
                    (
                        row.GetInt64(0),
                        row.GetInt64(1),
                        new Spend(row.GetInt64(2), row.GetInt64(0) + row.GetInt64(1), row.GetInt64(3), row.GetInt64(4), 0)
                    ),
                cancellationToken
            )
        )[0];

    /// <summary>The open questions, by step. Their text is for everybody; what agents and people gave is not read.</summary>
    public async Task<IReadOnlyDictionary<string, QuestionView>> QuestionsAsync(RunFile file, CancellationToken cancellationToken)
    {
        if (!file.Steps.Any(step => step.QuestionId is not null))
            return new Dictionary<string, QuestionView>(StringComparer.Ordinal);
        var rows = await reads.QueryAsync(
            new Statement(
                $"SELECT step_id, body FROM {sql.Table("coord_v1_payloads")} WHERE run_id = @run AND kind = 'question'",
                ("run", file.Run.RunId, ColumnKind.Uuid)
            ),
            row => (StepId: row.GetString(0), Body: row.Json(1)),
            cancellationToken
        );
        var irreversible = file.Steps.Any(step => step.QuestionId is { } question && Questions.EffectOf(question) is not null)
            ? await IrreversibleAsync(file.Run.RunId, cancellationToken)
            : [];
        var asked = file.Steps.ToDictionary(step => step.StepId, step => step.QuestionId, StringComparer.Ordinal);
        return rows.Where(row => row.Body is not null)
            .ToDictionary(
                row => row.StepId,
                row =>
                    Questions.View(
                        row.Body!.Value,
                        file.History.LastOrDefault(entry => entry.StepId == row.StepId && entry.Event == HistoryEvents.QuestionAsked)?.At,
                        asked.GetValueOrDefault(row.StepId) is { } id
                            && Questions.EffectOf(id) is { } effect
                            && irreversible.Contains(effect)
                    ),
                StringComparer.Ordinal
            );
    }

    private async Task<HashSet<string>> IrreversibleAsync(Guid runId, CancellationToken cancellationToken) =>
        [
            .. await reads.QueryAsync(
                new Statement(
                    $"SELECT effect_key FROM {sql.Table("coord_v1_effects")} WHERE run_id = @run AND class = 'irreversible'",
                    ("run", runId, ColumnKind.Uuid)
                ),
                row => row.GetString(0),
                cancellationToken
            ),
        ];

    /// <param name="file">Whose.</param>
    /// <param name="after">Lines behind this one.</param>
    /// <param name="limit">So many at most.</param>
    /// <param name="cancellationToken">Gives it up.</param>
    /// <param name="step">Those of one step; null: of all.</param>
    /// <param name="withHistory">Includes the records that only a replay reads.</param>
    public Task<IReadOnlyList<JournalRow>> JournalAsync(
        RunFile file,
        long after,
        int limit,
        CancellationToken cancellationToken,
        string? step = null,
        bool withHistory = false
    ) =>
        reads.QueryAsync(
            new Statement(
                "SELECT seq, at, kind, step_id, compensating, attempt, worker, tool, class, effect_key, status, code, detail, model, input_tokens, output_tokens, "
                    + $"cost_micro_usd, duration_ms, trace_id FROM {sql.Table("coord_v1_journal")} WHERE run_id = @run AND seq > @after{(file.Moment is null ? "" : " AND at <= @until")}{(step is null ? "" : " AND step_id = @step")} "
                    + (withHistory ? "" : $"AND {StepActivity.IsNotHistory} ")
                    + "ORDER BY seq LIMIT @limit",
                [
                    ("run", file.Run.RunId, ColumnKind.Uuid),
                    ("after", after, ColumnKind.Int64),
                    ("limit", (long)limit, ColumnKind.Int64),
                    .. Until(file),
                    .. step is null ? (StatementParameter[])[] : [("step", step, ColumnKind.Text)],
                ]
            ),
            row => new JournalRow(
                row.GetInt64(0),
                sql.ReadTime(row, 1),
                row.GetString(2),
                row.GetString(3),
                row.GetBoolean(4),
                row.GetInt32(5),
                row.GetString(6),
                row.Text(7),
                row.Text(8),
                row.Text(9),
                row.Text(10),
                row.Text(11),
                row.Text(12),
                row.Text(13),
                row.Long(14),
                row.Long(15),
                row.Long(16),
                row.Long(17),
                row.Text(18)
            ),
            cancellationToken
        );

    public Task<IReadOnlyList<ClaimRow>> ClaimsAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"SELECT step_id, attempt, agent_type, owner, epoch, crashes, claimed_at, expires_at, expires_at < (SELECT {sql.Now}) "
                    + $"FROM {sql.Table("coord_v1_claims")} WHERE run_id = @run AND state = 'open' ORDER BY claimed_at LIMIT 500",
                ("run", runId, ColumnKind.Uuid)
            ),
            row => new ClaimRow(
                row.GetString(0),
                row.GetInt32(1),
                row.GetString(2),
                row.Text(3),
                row.GetInt64(4),
                row.GetInt32(5),
                sql.ReadTime(row, 6),
                sql.ReadTime(row, 7),
                row.GetBoolean(8)
            ),
            cancellationToken
        );

    /// <summary>What steps were given and gave. What is stored beside the run is put in its place as far as a page bears it; of the rest the size is told.</summary>
    public async Task<IReadOnlyList<BodyRow>> BodiesAsync(Guid runId, CancellationToken cancellationToken)
    {
        var found = await reads.QueryAsync(
            new Statement(
                $"SELECT step_id, kind, name, body FROM {sql.Table("coord_v1_payloads")} WHERE run_id = @run AND kind <> 'question' ORDER BY step_id, kind",
                ("run", runId, ColumnKind.Uuid)
            ),
            row => new BodyRow(row.GetString(0), row.GetString(1), row.Text(2), row.Text(3)),
            cancellationToken
        );
        var (rows, room) = (new List<BodyRow>(found.Count), MostStoredBytes);
        foreach (var row in found)
        {
            // What people answer is never stored elsewhere, whatever it looks like.
            var body = row is { Kind: not "answer", Body: { } text } ? JsonSerializer.Deserialize<JsonElement>(text) : default;
            var bytes = BodyReference.IsIn(body) ? BodyReference.WholeSizeOf(body) : (long?)null;
            var whole = bytes <= room ? await WholeAsync(runId, body, row.Kind, cancellationToken) : null;
            room -= whole is null ? 0 : bytes!.Value;
            rows.Add(row with { Body = whole ?? row.Body, WholeBytes = bytes });
        }
        return rows;
    }

    private async Task<string?> WholeAsync(Guid runId, JsonElement body, string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await bodies.WholeAsync(runId, body, name, cancellationToken)).GetRawText();
        }
        catch (BodyFault)
        {
            // Shown as it is stored: a page is no place to mend it.
            return null;
        }
    }

    private const long MostStoredBytes = 1024 * 1024;

    /// <summary>Who had the attempts of a step, as long as it is known.</summary>
    public Task<IReadOnlyList<StepWorker>> WorkersAsync(RunFile file, string step, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT attempt, compensating, owner, crashes, claimed_at FROM {sql.Table("coord_v1_claims")}
                WHERE run_id = @run AND step_id = @step AND owner IS NOT NULL{(file.Moment is null ? "" : " AND claimed_at <= @until")}
                ORDER BY claimed_at LIMIT {MostBodies}
                """,
                [("run", file.Run.RunId, ColumnKind.Uuid), ("step", step, ColumnKind.Text), .. Until(file)]
            ),
            row => new StepWorker(row.GetInt32(0), row.GetBoolean(1), row.GetString(2), row.GetInt32(3), sql.ReadTime(row, 4)),
            cancellationToken
        );

    /// <summary>What the calls of a step were given and returned, the last hundred of them.</summary>
    public async Task<IReadOnlyList<CallContents>> CallBodiesAsync(RunFile file, string step, CancellationToken cancellationToken)
    {
        var until = file.Moment is null ? "" : " AND j.at <= @until";
        var found = await reads.QueryAsync(
            new Statement(
                $"""
                SELECT seq, CASE WHEN length(args) <= {CallBodies.Most} THEN args END, CASE WHEN length(result) <= {CallBodies.Most} THEN result END,
                    CAST(coalesce(length(args), 0) + coalesce(length(result), 0) AS bigint)
                FROM (SELECT j.seq, b.args, {StepActivity.ResultWithoutHistory} AS result
                  FROM {sql.Table("coord_v1_journal")} j JOIN {sql.Table("monitor_journal_body")} b ON b.run_id = j.run_id AND b.seq = j.seq
                  WHERE j.run_id = @run AND j.step_id = @step{until} AND {StepActivity.IsNotHistory}) AS records
                WHERE length(args) > 0 OR result IS NOT NULL
                ORDER BY seq DESC LIMIT {MostBodies}
                """,
                [("run", file.Run.RunId, ColumnKind.Uuid), ("step", step, ColumnKind.Text), .. Until(file)]
            ),
            row => new CallContents(
                row.GetInt64(0),
                CallBodies.Of(row.IsDBNull(1) ? null : row.GetFieldValue<byte[]>(1)),
                CallBodies.Of(row.IsDBNull(2) ? null : row.GetFieldValue<byte[]>(2)),
                row.GetInt64(3)
            ),
            cancellationToken
        );
        var calls = new List<CallContents>(found.Count);
        foreach (var call in found.Reverse())
            calls.Add(BodyReference.IsIn(call.Answered) ? await WithWholeAsync(file.Run.RunId, call, cancellationToken) : call);
        return calls;
    }

    /// <summary>A large result is stored beside the journal.</summary>
    private async Task<CallContents> WithWholeAsync(Guid runId, CallContents call, CancellationToken cancellationToken)
    {
        var bytes = BodyReference.WholeSizeOf(call.Answered!.Value);
        var whole = bytes <= CallBodies.Most ? await WholeAsync(runId, call.Answered.Value, "result", cancellationToken) : null;
        return call with { Answered = whole is null ? null : JsonSerializer.Deserialize<JsonElement>(whole), Bytes = bytes };
    }

    private static StatementParameter[] Until(RunFile file) => file.WrittenUntil is { } end ? [("until", end, ColumnKind.Time)] : [];

    private Task<IReadOnlyList<PlanStepRow>> PlanAsync(StatementParameter id, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                "SELECT position, step_id, agent_type, depends_on, pivot, optional, undone_by, electorate, policy, agents, locks, records "
                    + $"FROM {sql.Table("coord_v1_plan_steps")} WHERE run_id = @run ORDER BY position",
                id
            ),
            row => new PlanStepRow(
                row.GetInt32(0),
                row.GetString(1),
                row.GetString(2),
                row.Texts(3),
                row.GetBoolean(4),
                row.GetBoolean(5),
                row.Text(6),
                row.IsDBNull(7) ? null : row.Texts(7),
                row.Text(8),
                !row.IsDBNull(7) || !row.IsDBNull(9)
            )
            {
                Locks = row.Texts(10),
                Records = row.Texts(11),
            },
            cancellationToken
        );

    private Task<IReadOnlyList<StepRow>> StepsAsync(StatementParameter id, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT s.step_id, s.status, s.attempt, s.reason, s.detail, s.incident_id, COALESCE(w.waits_for, s.waiting_on), COALESCE(w.ends_at, s.wait_ends_at),
                  s.question_id, s.percent, s.note, s.completed_as, s.in_doubt, s.started_at, s.ended_at, s.waited_ms, s.worked_ms,
                  CASE WHEN c.owner IS NOT NULL THEN c.claimed_at END, w.reason
                FROM {sql.Table("coord_v1_steps")} s
                LEFT JOIN (SELECT * FROM {sql.Table("coord_v1_waits")} WHERE run_id = @run) w ON w.step_id = s.step_id
                LEFT JOIN {sql.Table(
                    "coord_v1_claims"
                )} c ON c.run_id = s.run_id AND c.step_id = s.step_id AND c.attempt = s.attempt AND c.state = 'open'
                WHERE s.run_id = @run ORDER BY s.position
                """,
                id
            ),
            row => new StepRow(
                row.GetString(0),
                row.GetString(1),
                row.GetInt32(2),
                row.Text(3),
                row.Text(4),
                row.Text(5),
                row.Text(6),
                sql.Time(row, 7),
                row.Text(8),
                row.Int(9),
                row.Text(10),
                row.Int(11),
                row.GetBoolean(12),
                sql.Time(row, 13),
                sql.Time(row, 14),
                row.Long(15),
                row.Long(16),
                sql.Time(row, 17),
                row.Text(18)
            ),
            cancellationToken
        );

    private Task<IReadOnlyList<RunEvent>> HistoryAsync(StatementParameter id, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"SELECT id, at, event, step_id, attempt, detail, message_id, causation_id FROM {sql.Table("coord_v1_history")} WHERE run_id = @run ORDER BY id LIMIT @limit",
                id,
                ("limit", (long)MostEntries, ColumnKind.Int64)
            ),
            row => new RunEvent(
                (int)row.GetInt64(0),
                sql.ReadTime(row, 1),
                row.GetString(2),
                row.Text(3),
                row.Int(4),
                row.IsDBNull(5)
                    ? new Dictionary<string, string>(StringComparer.Ordinal)
                    : JsonSerializer.Deserialize<Dictionary<string, string>>(row.GetString(5))!,
                sql.ReadGuid(row, 6),
                sql.Id(row, 7)
            ),
            cancellationToken
        );

    private async Task<Refusal> MissingAsync(Guid asked, CancellationToken cancellationToken)
    {
        var refused = await reads.QueryAsync(
            new Statement(
                $"SELECT reason, problems FROM {sql.Table("coord_v1_rejections")} WHERE run_id = @run",
                ("run", asked, ColumnKind.Uuid)
            ),
            row => (Reason: row.GetString(0), Problems: row.GetString(1)),
            cancellationToken
        );
        if (refused is not [var (reason, problems), ..])
            return Refusal.Of(
                HttpStatusCode.NotFound,
                "NOT_FOUND",
                "There is no such run",
                $"No run {asked} is known. It may have been deleted after its retention period."
            );
        var said = JsonSerializer.Deserialize<List<BodyProblem>>(problems, MonitorJson.Options) ?? [];
        return Refusal.Of(
            HttpStatusCode.NotFound,
            "REJECTED",
            "The run was rejected",
            $"{reason}: {said.FirstOrDefault()?.Message ?? "no details were recorded"}"
        );
    }
}
