using System.Net;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Reads what a run's page shows, by the run's key through the stable views.</summary>
internal sealed class RunPageReads(Reads reads, RunListReads list)
{
    private const int MaxEntries = 20_000;
    private const int MaxBodies = 100;
    private const long MaxStoredBytes = 1024 * 1024;
    private readonly ProjectionReads sources = new(reads);
    private readonly BodyReader bodies = reads.Bodies;

    public MarkReads Marks { get; } = new(reads);

    public CallAgentReads Agents { get; } = new(reads);

    public Task<IReadOnlyList<string>> LabelsAsync(Guid runId, CancellationToken cancellationToken) =>
        LabelReads.OfAsync(reads, runId, cancellationToken);

    /// <summary>Reads a run. For a submission that joined a run, it reads that run.</summary>
    /// <exception cref="Refusal">There is no such run.</exception>
    public async Task<RunFile> FileAsync(Guid asked, CancellationToken cancellationToken)
    {
        var found = await reads.QueryAsync(
            $"""
            SELECT run_id, tenant, name, status, reason, requester, business_scope, accepted_at, deadline_at, ended_at, failed_step, compensated,
              transaction_id, joined_run_id, priority, fairness_key, locks
            FROM coordination.coord_v1_runs WHERE run_id = {asked}
            """,
            row =>
                (
                    Run: new RunRow(
                        row.IdOrNull("joined_run_id") ?? row.Id("run_id"),
                        row.Text("tenant"),
                        row.Text("name"),
                        row.Text("status"),
                        row.TextOrNull("reason"),
                        row.Text("requester"),
                        row.TextOrNull("business_scope"),
                        row.Time("accepted_at"),
                        row.TimeOrNull("deadline_at"),
                        row.TimeOrNull("ended_at"),
                        row.TextOrNull("failed_step"),
                        row.Texts("compensated"),
                        row.Id("transaction_id")
                    )
                    {
                        Priority = row.Text("priority"),
                        FairnessKey = row.TextOrNull("fairness_key"),
                        Locks = row.Texts("locks"),
                    },
                    Joined: row.IsNull("joined_run_id") ? (Guid?)null : asked
                ),
            cancellationToken
        );
        if (found is not [var (run, joined), ..])
            throw await MissingAsync(asked, cancellationToken);
        return new RunFile(
            run,
            joined,
            await PlanAsync(run.RunId, cancellationToken),
            await StepsAsync(run.RunId, cancellationToken),
            await HistoryAsync(run.RunId, cancellationToken)
        )
        {
            Erasure = await RecordedErasure.FindAsync(reads, run.RunId, cancellationToken),
        };
    }

    /// <summary>Computes a run's current summary, and returns it with the trace id. Only the stuck reason and the version come from the list.</summary>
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
        var expression = Sql.Of(BudgetStore.CostOfRun, runId);
        var cost = await reads.QueryAsync(
            $"SELECT {expression} AS costs",
            row => RunCost.Parse(row.TextOrNull("costs")),
            cancellationToken
        );
        return ((await list.WithWaitsAsync([summary.With(cost[0])], cancellationToken))[0], run.TraceId);
    }

    public async Task<(long Input, long Output, Spend Cost)> SpentAsync(RunFile file, CancellationToken cancellationToken)
    {
        var (unknown, until) = (JournalKind.InSql.CountUnknownCosts, Until(file, $"at"));
        var totals = await reads.QueryAsync(
            $"""
            SELECT CAST(coalesce(sum(input_tokens), 0) AS bigint) AS input_tokens, CAST(coalesce(sum(output_tokens), 0) AS bigint) AS output_tokens,
              CAST(coalesce(sum(cost_micro_usd), 0) AS bigint) AS micro_usd, count(*) AS calls, {unknown} AS unknown_calls
            FROM coordination.coord_v1_journal WHERE run_id = {file.Run.RunId} AND model IS NOT NULL{until}
            """,
            row =>
            {
                var (input, output) = (row.Long("input_tokens"), row.Long("output_tokens"));
                return (input, output, new Spend(row.Long("micro_usd"), input + output, row.Long("calls"), row.Long("unknown_calls"), 0));
            },
            cancellationToken
        );
        return totals[0];
    }

    /// <summary>Returns the open questions by step. Every viewer may see them; no other payload is read.</summary>
    public async Task<IReadOnlyDictionary<string, QuestionView>> QuestionsAsync(RunFile file, CancellationToken cancellationToken)
    {
        if (!file.Steps.Any(step => step.QuestionId is not null))
            return new Dictionary<string, QuestionView>(StringComparer.Ordinal);
        var rows = await reads.QueryAsync(
            $"SELECT step_id, body FROM coordination.coord_v1_payloads WHERE run_id = {file.Run.RunId} AND kind = 'question'",
            row => (StepId: row.Text("step_id"), Body: row.JsonOrNull("body")),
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
                $"SELECT effect_key FROM coordination.coord_v1_effects WHERE run_id = {runId} AND class = 'irreversible'",
                row => row.Text("effect_key"),
                cancellationToken
            ),
        ];

    /// <param name="file">The run.</param>
    /// <param name="after">The number of the last record of the previous page.</param>
    /// <param name="limit">The maximum number of records.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    /// <param name="step">The step to include, or null for all.</param>
    /// <param name="withHistory">Includes the records that only a replay reads.</param>
    public Task<IReadOnlyList<JournalRow>> JournalAsync(
        RunFile file,
        long after,
        int limit,
        CancellationToken cancellationToken,
        string? step = null,
        bool withHistory = false
    )
    {
        var (until, ofStep) = (Until(file, $"at"), Sql.If(step is not null, $" AND step_id = {step}"));
        var notHistory = Sql.If(!withHistory, $" AND {JournalKind.InSql.IsNotHistory}");
        return reads.QueryAsync(
            $"""
            SELECT seq, at, kind, step_id, compensating, attempt, worker, tool, class, effect_key, status, code, detail, model, input_tokens,
              output_tokens, cost_micro_usd, duration_ms, trace_id
            FROM coordination.coord_v1_journal WHERE run_id = {file.Run.RunId} AND seq > {after}{until}{ofStep}{notHistory}
            ORDER BY seq LIMIT {limit}
            """,
            row => new JournalRow(
                row.Long("seq"),
                row.Time("at"),
                row.Text("kind"),
                row.Text("step_id"),
                row.Bool("compensating"),
                row.Int("attempt"),
                row.Text("worker"),
                row.TextOrNull("tool"),
                row.TextOrNull("class"),
                row.TextOrNull("effect_key"),
                row.TextOrNull("status"),
                row.TextOrNull("code"),
                row.TextOrNull("detail"),
                row.TextOrNull("model"),
                row.LongOrNull("input_tokens"),
                row.LongOrNull("output_tokens"),
                row.LongOrNull("cost_micro_usd"),
                row.LongOrNull("duration_ms"),
                row.TextOrNull("trace_id")
            ),
            cancellationToken
        );
    }

    public Task<IReadOnlyList<ClaimRow>> ClaimsAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT step_id, attempt, agent_type, owner, epoch, crashes, claimed_at, expires_at, expires_at < (SELECT {Sql.Now}) AS is_expired
            FROM coordination.coord_v1_claims WHERE run_id = {runId} AND state = 'open' ORDER BY claimed_at LIMIT 500
            """,
            row => new ClaimRow(
                row.Text("step_id"),
                row.Int("attempt"),
                row.Text("agent_type"),
                row.TextOrNull("owner"),
                row.Long("epoch"),
                row.Int("crashes"),
                row.Time("claimed_at"),
                row.Time("expires_at"),
                row.Bool("is_expired")
            ),
            cancellationToken
        );

    /// <summary>Returns the run's shown values, followed by the steps' payloads.</summary>
    public async Task<Payloads> PayloadsAsync(RunFile file, CancellationToken cancellationToken) =>
        new([
            .. await ShownReads.OfAsync(reads, file, cancellationToken),
            .. RunPayloads.Of(file, await BodiesAsync(file.Run.RunId, cancellationToken)).Rows,
        ]);

    /// <summary>Returns the steps' payloads. Externally stored values are loaded up to a total size; for the rest, only the size is returned.</summary>
    public async Task<IReadOnlyList<BodyRow>> BodiesAsync(Guid runId, CancellationToken cancellationToken)
    {
        var found = await reads.QueryAsync(
            $"SELECT step_id, kind, name, body FROM coordination.coord_v1_payloads WHERE run_id = {runId} AND kind <> 'question' ORDER BY step_id, kind",
            row => new BodyRow(row.Text("step_id"), row.Text("kind"), row.TextOrNull("name"), row.TextOrNull("body")),
            cancellationToken
        );
        var (rows, room) = (new List<BodyRow>(found.Count), MaxStoredBytes);
        foreach (var row in found)
        {
            // Human answers are never stored externally, whatever they look like.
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
            // The page shows the stored reference instead.
            return null;
        }
    }

    /// <summary>Returns the workers of a step's attempts, while their claims are retained.</summary>
    public Task<IReadOnlyList<StepWorker>> WorkersAsync(RunFile file, string step, CancellationToken cancellationToken)
    {
        var (until, limit) = (Until(file, $"claimed_at"), Sql.Raw($"{MaxBodies}"));
        return reads.QueryAsync(
            $"""
            SELECT attempt, compensating, owner, crashes, claimed_at FROM coordination.coord_v1_claims
            WHERE run_id = {file.Run.RunId} AND step_id = {step} AND owner IS NOT NULL{until} ORDER BY claimed_at LIMIT {limit}
            """,
            row => new StepWorker(
                row.Int("attempt"),
                row.Bool("compensating"),
                row.Text("owner"),
                row.Int("crashes"),
                row.Time("claimed_at")
            ),
            cancellationToken
        );
    }

    /// <summary>Returns the arguments and results of a step's last hundred calls.</summary>
    public async Task<IReadOnlyList<CallContents>> CallBodiesAsync(RunFile file, string step, CancellationToken cancellationToken)
    {
        var (until, maxBytes, limit) = (Until(file, $"j.at"), Sql.Raw($"{CallBodies.Most}"), Sql.Raw($"{MaxBodies}"));
        var found = await reads.QueryAsync(
            $"""
            SELECT seq, CASE WHEN length(args) <= {maxBytes} THEN args END AS shown_args,
              CASE WHEN length(result) <= {maxBytes} THEN result END AS shown_result,
              CAST(coalesce(length(args), 0) + coalesce(length(result), 0) AS bigint) AS bytes
            FROM (SELECT j.seq, b.args, {JournalKind.InSql.ResultWithoutHistory} AS result
              FROM coordination.coord_v1_journal j JOIN coordination.monitor_journal_body b ON b.run_id = j.run_id AND b.seq = j.seq
              WHERE j.run_id = {file.Run.RunId} AND j.step_id = {step}{until} AND {JournalKind.InSql.IsNotHistory}) AS records
            WHERE length(args) > 0 OR result IS NOT NULL
            ORDER BY seq DESC LIMIT {limit}
            """,
            row => new CallContents(
                row.Long("seq"),
                CallBodies.Of(row.BytesOrNull("shown_args")),
                CallBodies.Of(row.BytesOrNull("shown_result")),
                row.Long("bytes")
            ),
            cancellationToken
        );
        var calls = new List<CallContents>(found.Count);
        foreach (var call in found.Reverse())
            calls.Add(BodyReference.IsIn(call.Answered) ? await WithWholeAsync(file.Run.RunId, call, cancellationToken) : call);
        return calls;
    }

    /// <summary>Loads a result that is stored externally.</summary>
    private async Task<CallContents> WithWholeAsync(Guid runId, CallContents call, CancellationToken cancellationToken)
    {
        var bytes = BodyReference.WholeSizeOf(call.Answered!.Value);
        var whole = bytes <= CallBodies.Most ? await WholeAsync(runId, call.Answered.Value, "result", cancellationToken) : null;
        return call with { Answered = whole is null ? null : JsonSerializer.Deserialize<JsonElement>(whole), Bytes = bytes };
    }

    public async Task<IReadOnlyList<LaneCalls>> LaneCallsAsync(RunFile file, CancellationToken cancellationToken)
    {
        var until = Until(file, $"at");
        var agents = await Agents.ByLaneAsync(file, cancellationToken);
        return await reads.QueryAsync(
            $"""
            SELECT step_id, compensating, count(CASE WHEN code IS NOT NULL AND status <> 'succeeded' THEN 1 END) AS failed
            FROM coordination.coord_v1_journal
            WHERE run_id = {file.Run.RunId} AND {JournalKind.InSql.IsIntentOrOutcome}{until} AND {JournalKind.InSql.IsNotHistory}
            GROUP BY step_id, compensating ORDER BY min(seq)
            """,
            row => new LaneCalls(row.Text("step_id"), row.Bool("compensating"), row.Long("failed"))
            {
                Agents = [.. agents[(row.Text("step_id"), row.Bool("compensating"))]],
            },
            cancellationToken
        );
    }

    /// <summary>Returns the executions of the attempts that were claimed more than once. The claim shows the last one even if it has recorded nothing.</summary>
    public Task<IReadOnlyList<StepExecution>> ExecutionsAsync(RunFile file, CancellationToken cancellationToken)
    {
        var (runId, recorded, claimed) = (file.Run.RunId, Until(file, $"at"), Until(file, $"claimed_at"));
        return reads.QueryAsync(
            $"""
            SELECT * FROM (SELECT step_id, compensating, attempt, epoch, min(at) AS first_at, max(at) AS last_at,
                count(*) OVER (PARTITION BY step_id, compensating, attempt) AS executions
              FROM (SELECT step_id, compensating, attempt, epoch, at FROM coordination.coord_v1_journal WHERE run_id = {runId}{recorded}
                UNION ALL SELECT step_id, compensating, attempt, epoch, claimed_at FROM coordination.coord_v1_claims WHERE run_id = {runId}{claimed}) AS signs
              GROUP BY step_id, compensating, attempt, epoch) AS counted
            WHERE executions > 1 ORDER BY first_at LIMIT {MaxEntries}
            """,
            row => new StepExecution(
                row.Text("step_id"),
                row.Bool("compensating"),
                row.Int("attempt"),
                row.Long("epoch"),
                row.Time("first_at"),
                row.Time("last_at")
            ),
            cancellationToken
        );
    }

    /// <summary>Returns a condition that excludes what workers wrote after the file's moment.</summary>
    public static Sql Until(RunFile file, Sql column) => file.WrittenUntil is { } end ? (Sql)$" AND {column} <= {end}" : Sql.Empty;

    private Task<IReadOnlyList<PlanStepRow>> PlanAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT position, step_id, agent_type, depends_on, pivot, optional, undone_by, electorate, policy, agents, locks, records
            FROM coordination.coord_v1_plan_steps WHERE run_id = {runId} ORDER BY position
            """,
            row => new PlanStepRow(
                row.Int("position"),
                row.Text("step_id"),
                row.Text("agent_type"),
                row.Texts("depends_on"),
                row.Bool("pivot"),
                row.Bool("optional"),
                row.TextOrNull("undone_by"),
                row.IsNull("electorate") ? null : row.Texts("electorate"),
                row.TextOrNull("policy"),
                !row.IsNull("electorate") || !row.IsNull("agents")
            )
            {
                Locks = row.Texts("locks"),
                Records = row.Texts("records"),
            },
            cancellationToken
        );

    private Task<IReadOnlyList<StepRow>> StepsAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT s.step_id, s.status, s.attempt, s.reason, s.detail, s.incident_id, COALESCE(w.waits_for, s.waiting_on) AS waiting_on,
              COALESCE(w.ends_at, s.wait_ends_at) AS wait_ends_at, s.question_id, s.percent, s.note, s.completed_as, s.in_doubt, s.started_at,
              s.ended_at, s.waited_ms, s.worked_ms, CASE WHEN c.owner IS NOT NULL THEN c.claimed_at END AS claimed_at, w.reason AS wait_reason
            FROM coordination.coord_v1_steps s
            LEFT JOIN (SELECT * FROM coordination.coord_v1_waits WHERE run_id = {runId}) w ON w.step_id = s.step_id
            LEFT JOIN coordination.coord_v1_claims c ON c.run_id = s.run_id AND c.step_id = s.step_id AND c.attempt = s.attempt AND c.state = 'open'
            WHERE s.run_id = {runId} ORDER BY s.position
            """,
            row => new StepRow(
                row.Text("step_id"),
                row.Text("status"),
                row.Int("attempt"),
                row.TextOrNull("reason"),
                row.TextOrNull("detail"),
                row.TextOrNull("incident_id"),
                row.TextOrNull("waiting_on"),
                row.TimeOrNull("wait_ends_at"),
                row.TextOrNull("question_id"),
                row.IntOrNull("percent"),
                row.TextOrNull("note"),
                row.IntOrNull("completed_as"),
                row.Bool("in_doubt"),
                row.TimeOrNull("started_at"),
                row.TimeOrNull("ended_at"),
                row.LongOrNull("waited_ms"),
                row.LongOrNull("worked_ms"),
                row.TimeOrNull("claimed_at"),
                row.TextOrNull("wait_reason")
            ),
            cancellationToken
        );

    private Task<IReadOnlyList<RunEvent>> HistoryAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT id, at, event, step_id, attempt, detail, message_id, causation_id FROM coordination.coord_v1_history
            WHERE run_id = {runId} ORDER BY id LIMIT {MaxEntries}
            """,
            row => new RunEvent(
                (int)row.Long("id"),
                row.Time("at"),
                row.Text("event"),
                row.TextOrNull("step_id"),
                row.IntOrNull("attempt"),
                row.IsNull("detail")
                    ? new Dictionary<string, string>(StringComparer.Ordinal)
                    : JsonSerializer.Deserialize<Dictionary<string, string>>(row.Text("detail"))!,
                row.Id("message_id"),
                row.IdOrNull("causation_id")
            ),
            cancellationToken
        );

    private async Task<Refusal> MissingAsync(Guid asked, CancellationToken cancellationToken)
    {
        var refused = await reads.QueryAsync(
            $"SELECT reason, problems FROM coordination.coord_v1_rejections WHERE run_id = {asked}",
            row => (Reason: row.Text("reason"), Problems: row.Text("problems")),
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
