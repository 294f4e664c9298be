using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Reads runs through the views <c>own_run</c> and <c>own_rejection</c>, which show a team only its own rows.</summary>
internal sealed class RunQueries(IUnitOfWorkFactory units)
{
    private const string OwnOrJoined = "COALESCE(r.joined_run_id, r.run_id)";

    private static readonly Sql Runs = $"""
        SELECT status, reason, failed_step, compensated, outputs, deadline_at, run_id, joined_run_id, detail, not_compensated, NULL AS problems,
          {Sql.Of(sql => BudgetStore.CostOfRun(sql, OwnOrJoined))} AS cost, ended_at, missing,
          {Sql.Of(sql => ErasureTime.Of(sql, OwnOrJoined))} AS erased_at, plan_hash
        FROM coordination.own_run r
        """;

    /// <summary>The rejections of ids that have no run, in the columns of <see cref="Runs"/>.</summary>
    private static readonly Sql Rejections = $"""
        SELECT 'rejected', reason, NULL, NULL, NULL, at, run_id, NULL, NULL, NULL, problems, NULL, at, NULL,
          {Sql.Of(sql => ErasureTime.Of(sql, "j.run_id"))}, NULL
        FROM coordination.own_rejection j WHERE NOT EXISTS (SELECT 1 FROM coordination.own_run r WHERE r.run_id = j.run_id)
        """;

    private readonly RunTreeQueries trees = new(units);
    private readonly KeyedRead<Earlier> earlier = Earlier.Query(units.Dialect);

    /// <summary>
    /// Returns those of the given runs that have ended or were rejected. Waiting callers poll this many times a second, and planning it costs
    /// PostgreSQL ten times as much as executing it. A lookup for each key has a plan that the server reuses.
    /// </summary>
    public Task<IReadOnlyList<RunInfo>> EndedAsync(Guid[] runIds, CancellationToken cancellationToken)
    {
        Sql isAsked = units.Dialect.IsSqlite ? (Sql)$"run_id {runIds:in}" : (Sql)$"run_id = k.id";
        Sql ended = $"{Runs} WHERE {isAsked} AND ended_at IS NOT NULL UNION ALL {Rejections} AND {isAsked}";
        return ReadAsync(
            units.Dialect.IsSqlite ? ended : (Sql)$"SELECT e.* FROM {runIds:keys} AS k CROSS JOIN LATERAL ({ended} OFFSET 0) AS e",
            cancellationToken
        );
    }

    /// <summary>Returns those of the given runs that were accepted or rejected. A run can have several rejections.</summary>
    public Task<IReadOnlyList<RunInfo>> SubmittedAsync(Guid[] runIds, CancellationToken cancellationToken) =>
        ReadAsync($"{Runs} WHERE run_id {runIds:in} UNION ALL {Rejections} AND run_id {runIds:in}", cancellationToken);

    private async Task<IReadOnlyList<RunInfo>> ReadAsync(Sql query, CancellationToken cancellationToken)
    {
        try
        {
            return await units.QueryAsync(
                query.For(units.Dialect) with
                {
                    IsFrequent = true,
                },
                units.Dialect.ByName(Read),
                cancellationToken
            );
        }
        catch (DbException error) when (units.Dialect.IsSqlite && units.Dialect.IsMissingTable(error))
        {
            // The program uses only the store or agents, or has not yet migrated its file.
            throw new InvalidOperationException(
                "The database has no tables for runs. Call AddRuns() in AddCoordination, and start the host.",
                error
            );
        }
    }

    private static RunInfo Read(Row row) =>
        new()
        {
            RunId = row.Id("run_id"),
            Status = row.Text("status").ToLowerInvariant(),
            Reason = row.TextOrNull("reason"),
            FailedStep = row.TextOrNull("failed_step"),
            Compensated = row.Texts("compensated"),
            NotCompensated = row.Texts("not_compensated"),
            Missing = row.Texts("missing"),
            Outputs = row.TextOrNull("outputs") is { } outputs
                ? JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(outputs)!
                : new Dictionary<string, JsonElement>(StringComparer.Ordinal),
            DeadlineAt = row.Time("deadline_at"),
            JoinedRunId = row.IdOrNull("joined_run_id"),
            EndedAt = row.TimeOrNull("ended_at"),
            ErasedAt = row.TimeOrNull("erased_at"),
            PlanHash = row.TextOrNull("plan_hash"),
            Detail = row.TextOrNull("detail") ?? (row.IsNull("failed_step") ? LimitOfRun(row) : null),
            Cost = RunCost.Parse(row.TextOrNull("cost")),
            Problems = row.JsonOrNull("problems"),
        };

    private static string? LimitOfRun(Row row) =>
        row.TextOrNull("reason") switch
        {
            _ when row.Text("status").Equals(RunInfo.Rejected, StringComparison.OrdinalIgnoreCase) => null,
            Contracts.ReasonCode.DeadlineExceeded => LimitDetails.Deadline(row.Time("deadline_at")),
            Contracts.ReasonCode.LockTimeout => LimitDetails.RunHold,
            _ => null,
        };

    /// <summary>Returns the run or its rejection. A rejection counts only if it is later than <paramref name="refusedAt"/>.</summary>
    public async Task<RunInfo?> FindAsync(Guid runId, CancellationToken cancellationToken, DateTimeOffset? refusedAt = null)
    {
        var found = await ReadAsync($"{Runs} WHERE run_id = {runId}", cancellationToken);
        if (found.Count > 0)
        {
            return found[0];
        }

        var refused = await units.QueryAsync(
            $"""
            SELECT reason, problems, {Sql.Of(ErasureTime.Of, runId)} AS erased_at FROM coordination.own_rejection
            WHERE run_id = {runId} {Sql.If(refusedAt is not null, $"AND at > {refusedAt}")} ORDER BY at DESC
            """,
            row => new RunInfo
            {
                RunId = runId,
                Status = "rejected",
                Reason = row.TextOrNull("reason"),
                ErasedAt = row.TimeOrNull("erased_at"),
                Problems = row.JsonOrNull("problems"),
            },
            cancellationToken
        );
        // A submission that arrives after its turn has ended is rejected too, which changes nothing.
        return refused.Select(AsEndedTurn).FirstOrDefault(turn => turn is not null) ?? (refused.Count > 0 ? refused[0] : null);
    }

    /// <summary>A turn that was cancelled or has expired before its submission arrived has only a rejection. Returns null for any other.</summary>
    private static RunInfo? AsEndedTurn(RunInfo rejection) =>
        rejection.Problems?.AsItems().FirstOrDefault().At("path").AsString() == ConversationRules.UnacceptedPath
            ? rejection with
            {
                Status = rejection.Reason == Contracts.ReasonCode.Cancelled ? RunInfo.Cancelled : RunInfo.Expired,
            }
            : null;

    /// <summary>Adds the standing acts to a run that has ended without completing.</summary>
    public async Task<RunInfo> WithActsAsync(RunInfo run, CancellationToken cancellationToken) =>
        run is { IsTerminal: true, Status: not (RunInfo.Completed or RunInfo.Rejected) }
            ? run with
            {
                StandingActs = (await RunAccount.ReadAsync(units, run.JoinedRunId ?? run.RunId, cancellationToken)).Descriptions,
            }
            : run;

    /// <summary>Returns what earlier submissions of this run left.</summary>
    public async Task<Earlier> EarlierAsync(Guid runId, CancellationToken cancellationToken) =>
        await EarlierIfHostedAsync(runId, within: null, cancellationToken) ?? new(null, null, IsErased: false);

    /// <summary>The same, but null where no runs are hosted on the database.</summary>
    public Task<Earlier?> EarlierIfHostedAsync(Guid runId, ICallerTransaction? within, CancellationToken cancellationToken)
    {
        return IfHostedAsync(() => within is null ? LoadAsync().WaitAsync(cancellationToken) : QueryAsync(within));

        // Concurrent submissions share one query. Separate queries would make the pool open a connection for each.
        async Task<Earlier?> LoadAsync()
        {
            await using var work = units.Create();
            return await work.LoadAsync(earlier, runId, cancellationToken);
        }

        async Task<Earlier?> QueryAsync(ICallerTransaction transaction) =>
            (await transaction.QueryAsync(new Statement(earlier.Locked, ("id", runId, ColumnKind.Uuid)), earlier.Read, cancellationToken))[
                0
            ];
    }

    /// <summary>The hash of the accepted plan, and the time of the last rejection.</summary>
    internal sealed record Earlier(string? PlanHash, DateTimeOffset? RefusedAt, bool IsErased)
    {
        /// <summary>An erased id has no run once retention has deleted it, or if a restored backup is older.</summary>
        public bool HasRun { get; private init; }

        public static KeyedRead<Earlier> Query(SqlDialect sql)
        {
            var (runs, rejections) = (sql.Table("own_run"), sql.Table("own_rejection"));
            string Columns(string id) =>
                $"""
                    {id}, (SELECT max(plan_hash) FROM {runs} WHERE run_id = {id}) AS plan_hash,
                    (SELECT max(at) FROM {rejections} WHERE run_id = {id}) AS refused_at,
                    {ErasureTime.Of(sql, id)} AS erased_at, (SELECT max(1) FROM {runs} WHERE run_id = {id}) AS has_run
                    """;
            return new KeyedRead<Earlier>(
                $"SELECT {Columns("k.id")} FROM {sql.Keys("@ids")} AS k",
                $"SELECT {Columns("@id")}",
                sql.ByName(row => new Earlier(row.TextOrNull("plan_hash"), row.TimeOrNull("refused_at"), !row.IsNull("erased_at"))
                {
                    HasRun = !row.IsNull("has_run"),
                })
            );
        }
    }

    /// <summary>Returns the dead-lettered submissions of those given runs that never started.</summary>
    public Task<IReadOnlyList<ParkedSubmission>> ParkedAsync(Guid[] runIds, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT id, reason, detail, group_id FROM coordination.own_submission_letter d
            WHERE group_id {runIds:in} AND NOT EXISTS (SELECT 1 FROM coordination.own_run r WHERE r.run_id = d.group_id)
            """,
            row => new ParkedSubmission(row.Long("id"), row.Text("reason"), row.Text("detail"), row.Id("group_id")),
            cancellationToken
        );

    /// <summary>Whether the run's submission waits in the outbox. The bound on the due time lets an index skip the timers.</summary>
    public async Task<bool> IsSubmittedAsync(Guid runId, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            $"""
            SELECT 1 FROM coordination.outbox
            WHERE due_at < (SELECT {TimeSpan.FromMinutes(1):fromNow}) AND group_id = {runId} AND message_type LIKE 'run.submit.%' LIMIT 1
            """,
            _ => true,
            cancellationToken
        )
            is [true];

    /// <summary>Returns the run's tenant, or null if the run is not known yet or is not in this database.</summary>
    public Task<string?> TenantAsync(Guid runId, CancellationToken cancellationToken) =>
        IfHostedAsync(async () =>
            await units.QueryAsync(
                $"SELECT tenant FROM coordination.own_run WHERE run_id = {runId}",
                row => row.Text("tenant"),
                cancellationToken
            )
                is [var tenant, ..]
                ? tenant
                : null
        );

    /// <summary>Null where no runs are hosted on the database.</summary>
    private async Task<T?> IfHostedAsync<T>(Func<Task<T?>> read)
    {
        try
        {
            return await read();
        }
        catch (DbException error) when (units.Dialect.IsMissingTable(error))
        {
            // A submit-only program can write to the outbox of a database that has no runs tables yet.
            return default;
        }
    }

    /// <summary>Returns the open questions of one run or of all runs.</summary>
    public async Task<IReadOnlyList<OpenQuestion>> QuestionsAsync(Guid? runId, CancellationToken cancellationToken) =>
        await QuestionsOfAsync(runId is { } id ? [await JoinedRuns.ResolveAsync(units, id, cancellationToken)] : null, cancellationToken);

    /// <summary>Returns the open questions of a run and its descendants.</summary>
    public async Task<IReadOnlyList<OpenQuestion>> TreeQuestionsAsync(Guid runId, CancellationToken cancellationToken) =>
        await QuestionsOfAsync(await TreeAsync(runId, cancellationToken), cancellationToken);

    /// <summary>Returns a run, or the run that it has joined, and all its descendants.</summary>
    public async Task<Guid[]> TreeAsync(Guid runId, CancellationToken cancellationToken) =>
        await trees.WithDescendantsAsync(await JoinedRuns.ResolveAsync(units, runId, cancellationToken), cancellationToken);

    /// <summary>Returns the latest answer that a step has accepted for a question id; null if there is none.</summary>
    public async Task<JsonElement?> AnswerAsync(Guid runId, string stepId, string questionId, CancellationToken cancellationToken)
    {
        var answers = units.Dialect.TeamLogin is null
            ? (Sql)$"coordination.coord_v1_payloads WHERE kind = 'answer'"
            : (Sql)$"coordination.own_answer WHERE TRUE";
        var found = await units.QueryAsync(
            $"SELECT body FROM {answers} AND run_id = {runId} AND step_id = {stepId} AND name = {questionId}",
            row => JsonElement.Parse(row.Text("body")),
            cancellationToken
        );
        return found is [var answer] ? answer : null;
    }

    /// <summary>Returns the open questions of some runs, or of all runs.</summary>
    public async Task<IReadOnlyList<OpenQuestion>> QuestionsOfAsync(Guid[]? runIds, CancellationToken cancellationToken)
    {
        var open = await PreviewsAsync(runIds, cancellationToken);
        if (open.Count == 0)
        {
            return open;
        }

        Guid[] asking = [.. open.Select(one => one.RunId).Distinct()];
        var (asked, roots) = (await AskedAsync(asking, cancellationToken), await trees.RootsAsync(asking, cancellationToken));
        return [.. open.Select(one => Whole(one, asked.GetValueOrDefault((one.RunId, one.StepId, one.QuestionId))))];

        OpenQuestion Whole(OpenQuestion preview, InputRequired? question) =>
            preview with
            {
                RootRunId = roots.TryGetValue(preview.RunId, out var root) ? root : null,
                Question = question?.FullText ?? preview.Question,
                Subject = question?.Subject,
                Assignee = question?.Assignee,
                DefaultAnswer = question?.DefaultAnswer,
            };
    }

    /// <summary>Reads the open questions with their text on one line, up to 2,000 characters.</summary>
    private Task<IReadOnlyList<OpenQuestion>> PreviewsAsync(Guid[]? runIds, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT run_id, step_id, question_id, waiting_on, wait_ends_at FROM coordination.coord_v1_steps
            WHERE question_id IS NOT NULL AND waiting_on IS NOT NULL {Sql.If(runIds is not null, $"AND run_id {runIds ?? []:in}")}
            ORDER BY run_id, position LIMIT {MaxQuestions:literal}
            """,
            row => new OpenQuestion
            {
                RunId = row.Id("run_id"),
                StepId = row.Text("step_id"),
                QuestionId = row.Text("question_id"),
                // The column has the question's text after a prefix with its id.
                Question = row.Text("waiting_on")[$"an answer to '{row.Text("question_id")}': ".Length..],
                EndsAt = row.TimeOrNull("wait_ends_at"),
            },
            cancellationToken
        );

    private const int MaxQuestions = 1_000;

    /// <summary>Reads the open questions of these runs as their agents sent them; none where the login may not read them.</summary>
    public async Task<IReadOnlyDictionary<(Guid RunId, string StepId, string QuestionId), InputRequired>> AskedAsync(
        Guid[] runIds,
        CancellationToken cancellationToken
    )
    {
        var questions = units.Dialect.TeamLogin is null
            ? (Sql)$"coordination.coord_v1_payloads WHERE kind = 'question'"
            : (Sql)$"coordination.own_question WHERE TRUE";
        IReadOnlyList<InputRequired> asked;
        try
        {
            asked = await units.QueryAsync(
                $"SELECT body FROM {questions} AND run_id {runIds:in}",
                row => JsonSerializer.Deserialize<InputRequired>(row.Text("body"), JsonSerializerOptions.Web)!,
                cancellationToken
            );
        }
        catch (DbException error) when (units.Dialect.IsMissingTable(error) || error.SqlState == DatabaseSetup.NotAllowed)
        {
            // The schema is older than this client, or the login may not read questions.
            asked = [];
        }

        return asked.ToDictionary(question => (question.RunId, question.StepId, question.QuestionId));
    }

    public Task<IReadOnlyList<string>> AgentTypesAsync(CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"SELECT DISTINCT agent_type FROM coordination.coord_v1_agents ORDER BY agent_type",
            row => row.Text("agent_type"),
            cancellationToken
        );
}

/// <summary>The submission of a run as a dead letter.</summary>
internal sealed record ParkedSubmission(long Id, string Reason, string Detail, Guid RunId)
{
    /// <summary>Creates the exception for callers that wait for the run.</summary>
    public TimeoutException ToException() =>
        new(
            $"Run {RunId} cannot start: its submission is dead letter {Id}, {Reason}: {Detail} Fix the cause, then run `{PrintedCommand.Of("dead-letters retry", Id)}`."
        );
}
