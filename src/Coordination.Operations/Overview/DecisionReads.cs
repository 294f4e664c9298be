using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads what waits for a person's word, of every kind, once for all viewers of a second.</summary>
internal sealed class DecisionReads
{
    private const int MostOfOneKind = 500;
    private const int MostShown = 200;
    private readonly Reads reads;
    private readonly SqlDialect sql;
    private readonly BallotReads ballots;
    private readonly EffectReads effects;
    private readonly SpendReads spend;
    private readonly TimeProvider time;
    private readonly Shared<OpenDecisions> shared;

    public DecisionReads(Reads reads, BallotReads ballots, EffectReads effects, SpendReads spend, TimeProvider time)
    {
        (this.reads, sql, this.ballots, this.effects, this.spend, this.time) = (reads, reads.Dialect, ballots, effects, spend, time);
        shared = new(time, TimeSpan.FromSeconds(1), cancellationToken => ReadAsync(null, cancellationToken));
    }

    /// <param name="tenants">Whose; null: everybody's.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<OpenDecisions> GetAsync(IReadOnlySet<string>? tenants, CancellationToken cancellationToken) =>
        tenants is null ? shared.GetAsync(cancellationToken) : ReadAsync(tenants, cancellationToken);

    private async Task<OpenDecisions> ReadAsync(IReadOnlySet<string>? tenants, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        // A budget can cover the work of several tenants.
        var alerts = tenants is null ? await spend.AlertsAsync(cancellationToken) : [];
        var all = DecisionRules.Order(
            [
                .. await QuestionsAsync(tenants, cancellationToken),
                .. alerts.Where(alert => alert.Hold is not null).Select(alert => Of(alert)),
                .. (await effects.PageAsync("indoubt", null, null, null, MostOfOneKind, cancellationToken, tenants))
                    .Rows.Where(effect => effect.QuestionId is not null)
                    .Select(effect => Of(effect)),
                .. (await ballots.PageAsync("people", null, null, MostOfOneKind, cancellationToken, tenants)).Rows.Select(ballot =>
                    Of(ballot, now)
                ),
            ],
            now
        );
        var shown = all.Take(MostShown).ToList();
        var runs = await RunsAsync([.. shown.Select(one => one.RunId).OfType<Guid>().Distinct()], cancellationToken);
        return new OpenDecisions(
            [
                .. shown.Select(one =>
                    one.RunId is { } run && runs.TryGetValue(run, out var known)
                        ? one with
                        {
                            RunName = known.Name,
                            About = known.About,
                        }
                        : one
                ),
            ],
            all.Count
        );
    }

    private Task<IReadOnlyList<OpenDecision>> QuestionsAsync(IReadOnlySet<string>? tenants, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT s.run_id, r.name, s.step_id, s.agent_type, s.question_id, s.wait_ends_at, r.updated_at, {StepQuestion.Body(sql)}, s.attempt
                FROM (SELECT run_id, name, updated_at FROM {sql.Table(
                    "monitor_run"
                )} WHERE questions > 0{(tenants is null ? "" : " AND " + sql.AnyOf("tenant", "@tenants"))} ORDER BY run_id LIMIT {MostOfOneKind}) r
                JOIN {sql.Table("coord_v1_steps")} s ON s.run_id = r.run_id
                WHERE s.question_id IS NOT NULL AND s.question_id NOT LIKE @effect
                """,
                ("effect", InputRequired.EffectQuestion + "%", ColumnKind.Text),
                ("tenants", tenants?.ToArray(), ColumnKind.Text)
            ),
            row =>
            {
                var (run, name, step, id, since) = (
                    sql.ReadGuid(row, 0),
                    row.GetString(1),
                    row.GetString(2),
                    row.GetString(4),
                    sql.ReadTime(row, 6)
                );
                var question = row.Json(7) is { } body ? Questions.View(body, since) : new QuestionView("", null, since);
                // A step may ask under the same id again. One question can also stay open through several attempts.
                var attempt =
                    row.Json(7) is { } asked && asked.TryGetProperty("attempt", out var first) ? first.GetInt32() : row.GetInt32(8);
                return new OpenDecision(
                    $"question:{run}:{step}:{id}:{attempt}",
                    DecisionRules.Question,
                    DecisionRules.AlikeOf(name, step, question),
                    since,
                    sql.Time(row, 5),
                    run,
                    name,
                    null,
                    step,
                    row.GetString(3),
                    id,
                    question,
                    null,
                    null
                );
            },
            cancellationToken
        );

    private async Task<IReadOnlyDictionary<Guid, (string Name, string? About)>> RunsAsync(
        Guid[] ids,
        CancellationToken cancellationToken
    ) =>
        ids.Length == 0
            ? new Dictionary<Guid, (string, string?)>()
            : (
                await reads.QueryAsync(
                    new Statement(
                        $"SELECT run_id, name, business_scope FROM {sql.Table("coord_v1_runs")} WHERE {sql.AnyOf("run_id", "@runs")}",
                        new StatementParameter("runs", ids, ColumnKind.Uuid)
                    ),
                    row => (Id: sql.ReadGuid(row, 0), Name: row.GetString(1), About: row.Text(2)),
                    cancellationToken
                )
            )
                .DistinctBy(run => run.Id)
                .ToDictionary(run => run.Id, run => (run.Name, run.About));

    private static OpenDecision Of(SpendAlert alert) =>
        new(
            $"budget:{alert.Hold!.BudgetId}:{alert.RaisedAt.ToUnixTimeMilliseconds()}",
            DecisionRules.Budget,
            alert.Id,
            alert.RaisedAt,
            null,
            alert.RunId,
            null,
            null,
            null,
            alert.AgentType,
            null,
            null,
            null,
            null
        )
        {
            Budget = alert.Hold,
        };

    private static OpenDecision Of(EffectView effect) =>
        new(
            $"effect:{effect.RunId}:{effect.QuestionId}",
            DecisionRules.Effect,
            DecisionRules.AlikeOf(effect),
            effect.ChangedAt,
            null,
            effect.RunId,
            effect.RunName,
            null,
            effect.StepId,
            null,
            null,
            null,
            effect,
            null
        );

    private static OpenDecision Of(BallotSummary ballot, DateTimeOffset now) =>
        new(
            $"ballot:{ballot.BallotId}:{ballot.Round}",
            DecisionRules.Ballot,
            DecisionRules.AlikeOf(ballot),
            ballot.OpenedAt ?? now,
            ballot.EndsAt,
            ballot.RunId,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            ballot
        );
}
