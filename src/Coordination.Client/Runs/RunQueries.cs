using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Reads runs through the views <c>own_run</c> and <c>own_rejection</c>, which show a team only its own rows.</summary>
internal sealed class RunQueries(IUnitOfWorkFactory units)
{
    private readonly string rejectionColumns =
        "'rejected', reason, NULL, NULL, NULL, at, run_id, NULL, NULL, NULL, problems, NULL, at, NULL, "
        + ErasureTime.Of(units.Dialect, "j.run_id")
        + ", NULL";

    private readonly string columns =
        "status, reason, failed_step, compensated, outputs, deadline_at, run_id, joined_run_id, detail, not_compensated, NULL AS problems, "
        + BudgetStore.CostOfRun(units.Dialect, "COALESCE(r.joined_run_id, r.run_id)")
        + ", ended_at, missing, "
        + ErasureTime.Of(units.Dialect, "COALESCE(r.joined_run_id, r.run_id)")
        + ", plan_hash";

    private readonly SqlDialect sql = units.Dialect;
    private readonly string runs = units.Dialect.Table("own_run");
    private readonly string rejections = units.Dialect.Table("own_rejection");
    private readonly RunTreeQueries trees = new(units);
    private readonly KeyedRead<Earlier> earlier = Earlier.Query(units.Dialect);

    /// <summary>Returns those of the given runs that have ended or were rejected.</summary>
    public Task<IReadOnlyList<RunInfo>> EndedAsync(Guid[] runIds, CancellationToken cancellationToken) =>
        QueryAsync(
            new Statement(
                $"""
                SELECT {columns} FROM {runs} r WHERE {sql.AnyOf("run_id", "@runs")} AND ended_at IS NOT NULL
                UNION ALL SELECT {rejectionColumns} FROM {Rejected}
                """,
                ("runs", runIds, ColumnKind.Uuid)
            ),
            Read,
            cancellationToken
        );

    /// <summary>Returns those of the given runs that were accepted or rejected. A run can have several rejections.</summary>
    public Task<IReadOnlyList<RunInfo>> SubmittedAsync(Guid[] runIds, CancellationToken cancellationToken) =>
        QueryAsync(
            new Statement(
                $"""
                SELECT {columns} FROM {runs} r WHERE {sql.AnyOf("run_id", "@runs")}
                UNION ALL SELECT {rejectionColumns} FROM {Rejected}
                """,
                ("runs", runIds, ColumnKind.Uuid)
            ),
            Read,
            cancellationToken
        );

    private string Rejected =>
        $"{rejections} j WHERE {sql.AnyOf("run_id", "@runs")} AND NOT EXISTS (SELECT 1 FROM {runs} r WHERE r.run_id = j.run_id)";

    private async Task<IReadOnlyList<T>> QueryAsync<T>(Statement query, Func<DbDataReader, T> read, CancellationToken cancellationToken)
    {
        try
        {
            return await units.QueryAsync(query, read, cancellationToken);
        }
        catch (DbException error) when (sql.IsSqlite && sql.IsMissingTable(error))
        {
            throw new InvalidOperationException(
                "The database has no tables for runs. Call AddRuns() in AddCoordination, and start the host.",
                error
            );
        }
    }

    private RunInfo Read(DbDataReader row) =>
        new()
        {
            RunId = sql.ReadGuid(row, 6),
            Status = row.GetString(0).ToLowerInvariant(),
            Reason = Text(row, 1),
            FailedStep = Text(row, 2),
            Compensated = Texts(row, 3),
            NotCompensated = Texts(row, 9),
            Missing = Texts(row, 13),
            Outputs = Text(row, 4) is { } outputs
                ? JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(outputs)!
                : new Dictionary<string, JsonElement>(StringComparer.Ordinal),
            DeadlineAt = sql.ReadTime(row, 5),
            JoinedRunId = row.IsDBNull(7) ? null : sql.ReadGuid(row, 7),
            EndedAt = row.IsDBNull(12) ? null : sql.ReadTime(row, 12),
            ErasedAt = row.IsDBNull(14) ? null : sql.ReadTime(row, 14),
            PlanHash = Text(row, 15),
            Detail = Text(row, 8) ?? (row.IsDBNull(2) ? LimitOfRun(row) : null),
            Cost = RunCost.Parse(Text(row, 11)),
            Problems = Text(row, 10) is { } problems ? JsonSerializer.Deserialize<JsonElement>(problems) : null,
        };

    private string? LimitOfRun(DbDataReader row) =>
        Text(row, 1) switch
        {
            _ when row.GetString(0).Equals(RunInfo.Rejected, StringComparison.OrdinalIgnoreCase) => null,
            Contracts.ReasonCode.DeadlineExceeded => LimitDetails.Deadline(sql.ReadTime(row, 5)),
            Contracts.ReasonCode.LockTimeout => LimitDetails.RunHold,
            _ => null,
        };

    /// <summary>Returns the run or its rejection. A rejection counts only if it is later than <paramref name="refusedAt"/>.</summary>
    public async Task<RunInfo?> FindAsync(Guid runId, CancellationToken cancellationToken, DateTimeOffset? refusedAt = null)
    {
        var id = new StatementParameter("run", runId, ColumnKind.Uuid);
        var found = await QueryAsync(new Statement($"SELECT {columns} FROM {runs} r WHERE run_id = @run", id), Read, cancellationToken);
        if (found.Count > 0)
        {
            return found[0];
        }

        var refused = await units.QueryAsync(
            new Statement(
                $"SELECT reason, problems, {ErasureTime.Of(sql, "@run")} FROM {rejections} "
                    + $"WHERE run_id = @run {(refusedAt is null ? "" : "AND at > @at ")}ORDER BY at DESC",
                id,
                ("at", refusedAt, ColumnKind.Time)
            ),
            row => new RunInfo
            {
                RunId = runId,
                Status = "rejected",
                Reason = Text(row, 0),
                ErasedAt = row.IsDBNull(2) ? null : sql.ReadTime(row, 2),
                Problems = Text(row, 1) is { } problems ? JsonSerializer.Deserialize<JsonElement>(problems) : null,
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
                StandingActs = await StandingActs.ReadAsync(units, run.JoinedRunId ?? run.RunId, cancellationToken),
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
            string Columns(string id) =>
                $"{id}, (SELECT max(plan_hash) FROM {sql.Table("own_run")} WHERE run_id = {id}), "
                + $"(SELECT max(at) FROM {sql.Table("own_rejection")} WHERE run_id = {id}), "
                + $"{ErasureTime.Of(sql, id)}, (SELECT max(1) FROM {sql.Table("own_run")} WHERE run_id = {id})";
            return new KeyedRead<Earlier>(
                $"SELECT {Columns("k.id")} FROM {sql.Keys("@ids")} AS k",
                $"SELECT {Columns("@id")}",
                row => new Earlier(Text(row, 1), row.IsDBNull(2) ? null : sql.ReadTime(row, 2), !row.IsDBNull(3))
                {
                    HasRun = !row.IsDBNull(4),
                }
            );
        }
    }

    /// <summary>Returns the dead-lettered submissions of those given runs that never started.</summary>
    public Task<IReadOnlyList<ParkedSubmission>> ParkedAsync(Guid[] runIds, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(
                $"""
                SELECT id, reason, detail, group_id FROM {sql.Table("own_submission_letter")} d
                WHERE {sql.AnyOf("group_id", "@runs")} AND NOT EXISTS (SELECT 1 FROM {runs} r WHERE r.run_id = d.group_id)
                """,
                ("runs", runIds, ColumnKind.Uuid)
            ),
            row => new ParkedSubmission(row.GetInt64(0), row.GetString(1), row.GetString(2), sql.ReadGuid(row, 3)),
            cancellationToken
        );

    /// <summary>Whether the run's submission waits in the outbox. The bound on the due time lets an index skip the timers.</summary>
    public async Task<bool> IsSubmittedAsync(Guid runId, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            new Statement(
                $"""
                SELECT 1 FROM {sql.Table("outbox")}
                WHERE due_at < (SELECT {sql.NowPlus("60000")}) AND group_id = @run AND message_type LIKE 'run.submit.%' LIMIT 1
                """,
                ("run", runId, ColumnKind.Uuid)
            ),
            _ => true,
            cancellationToken
        )
            is [true];

    /// <summary>Returns the run's tenant, or null if the run is not known yet or is not in this database.</summary>
    public Task<string?> TenantAsync(Guid runId, CancellationToken cancellationToken) =>
        IfHostedAsync(async () =>
            await units.QueryAsync(
                new Statement($"SELECT tenant FROM {runs} WHERE run_id = @run", ("run", runId, ColumnKind.Uuid)),
                row => row.GetString(0),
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
        catch (DbException error) when (sql.IsMissingTable(error))
        {
            return default;
        }
    }

    /// <summary>Returns the open questions of one run or of all runs.</summary>
    public async Task<IReadOnlyList<OpenQuestion>> QuestionsAsync(Guid? runId, CancellationToken cancellationToken) =>
        await QuestionsOfAsync(runId is { } id ? [await JoinedRuns.ResolveAsync(units, id, cancellationToken)] : null, cancellationToken);

    /// <summary>Returns the open questions of a run and its descendants.</summary>
    public async Task<IReadOnlyList<OpenQuestion>> TreeQuestionsAsync(Guid runId, CancellationToken cancellationToken)
    {
        runId = await JoinedRuns.ResolveAsync(units, runId, cancellationToken);
        return await QuestionsOfAsync(await trees.WithDescendantsAsync(runId, cancellationToken), cancellationToken);
    }

    private async Task<IReadOnlyList<OpenQuestion>> QuestionsOfAsync(Guid[]? runIds, CancellationToken cancellationToken)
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
            new Statement(
                $"""
                SELECT run_id, step_id, question_id, waiting_on, wait_ends_at FROM {sql.Table("coord_v1_steps")}
                WHERE question_id IS NOT NULL AND waiting_on IS NOT NULL {(runIds is null ? "" : "AND " + sql.AnyOf("run_id", "@runs"))}
                ORDER BY run_id, position LIMIT {MostQuestions}
                """,
                [.. runIds is not null ? [("runs", runIds, ColumnKind.Uuid)] : Array.Empty<StatementParameter>()]
            ),
            row => new OpenQuestion
            {
                RunId = sql.ReadGuid(row, 0),
                StepId = row.GetString(1),
                QuestionId = row.GetString(2),
                // The column has the question's text after a prefix with its id.
                Question = row.GetString(3)[$"an answer to '{row.GetString(2)}': ".Length..],
                EndsAt = row.IsDBNull(4) ? null : sql.ReadTime(row, 4),
            },
            cancellationToken
        );

    private const int MostQuestions = 1_000;

    /// <summary>Reads the open questions of these runs as their agents sent them; none where the login may not read them.</summary>
    public async Task<IReadOnlyDictionary<(Guid RunId, string StepId, string QuestionId), InputRequired>> AskedAsync(
        Guid[] runIds,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<InputRequired>? asked;
        try
        {
            // The view comes with the monitor's tables. A process that hosts runs without them has the run's row.
            var questions = sql.TeamLogin is null
                ? $"{sql.Table("coord_v1_payloads")} WHERE kind = 'question'"
                : $"{sql.Table("own_question")} WHERE TRUE";
            asked =
                await ReadAsync($"body FROM {questions}", body => [Parse<InputRequired>(body)])
                ?? await ReadAsync(
                    $"content FROM {sql.Table("whole_run")} WHERE content IS NOT NULL",
                    content =>
                        [.. Parse<Dictionary<string, StoredStep>>(content).Values.Select(step => step.Question).OfType<InputRequired>()]
                );
        }
        catch (DbException error) when (error.SqlState == DatabaseSetup.NotAllowed)
        {
            asked = null;
        }

        return (asked ?? []).ToDictionary(question => (question.RunId, question.StepId, question.QuestionId));

        Task<IEnumerable<InputRequired>?> ReadAsync(string source, Func<string, InputRequired[]> read) =>
            IfHostedAsync<IEnumerable<InputRequired>>(async () =>
            {
                var query = new Statement($"SELECT {source} AND {sql.AnyOf("run_id", "@runs")}", ("runs", runIds, ColumnKind.Uuid));
                return (await units.QueryAsync(query, row => read(row.GetString(0)), cancellationToken)).SelectMany(found => found);
            });

        static T Parse<T>(string json) => JsonSerializer.Deserialize<T>(json, JsonSerializerOptions.Web)!;
    }

    /// <summary>What the client needs of a step's content in the run's row.</summary>
    private sealed record StoredStep(InputRequired? Question);

    public Task<IReadOnlyList<string>> AgentTypesAsync(CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement($"SELECT DISTINCT agent_type FROM {sql.Table("coord_v1_agents")} ORDER BY agent_type"),
            row => row.GetString(0),
            cancellationToken
        );

    private static List<string> Texts(DbDataReader row, int column) =>
        Text(row, column) is { } texts ? JsonSerializer.Deserialize<List<string>>(texts)! : [];

    private static string? Text(DbDataReader row, int column) => row.IsDBNull(column) ? null : row.GetString(column);
}

/// <summary>The submission of a run as a dead letter.</summary>
internal sealed record ParkedSubmission(long Id, string Reason, string Detail, Guid RunId)
{
    /// <summary>Creates the exception for callers that wait for the run.</summary>
    public TimeoutException Told() =>
        new(
            $"Run {RunId} cannot start: its submission is dead letter {Id}, {Reason}: {Detail} Fix the cause, then run `{PrintedCommand.Of("dead-letters retry", Id)}`."
        );
}
