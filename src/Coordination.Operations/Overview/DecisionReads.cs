using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads everything that waits for a person's decision. All viewers share a result for one second.</summary>
internal sealed class DecisionReads
{
    private const int MaxOfOneKind = 500;
    private static readonly Sql QuestionLimit = Sql.Raw($"{MaxOfOneKind}");
    private const int MaxShown = 200;
    private readonly Reads reads;
    private readonly BallotReads ballots;
    private readonly EffectReads effects;
    private readonly SpendReads spend;
    private readonly TimeProvider time;
    private readonly Shared<OpenDecisions> shared;

    public DecisionReads(Reads reads, BallotReads ballots, EffectReads effects, SpendReads spend, TimeProvider time)
    {
        (this.reads, this.ballots, this.effects, this.spend, this.time) = (reads, ballots, effects, spend, time);
        shared = new(time, TimeSpan.FromSeconds(1), cancellationToken => ReadAsync(null, cancellationToken));
    }

    /// <param name="tenants">The tenants to include, or null for all.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<OpenDecisions> GetAsync(IReadOnlySet<string>? tenants, CancellationToken cancellationToken) =>
        tenants is null ? shared.GetAsync(cancellationToken) : ReadAsync(tenants, cancellationToken);

    /// <summary>Returns only the questions for one assignee.</summary>
    public async Task<OpenDecisions> AssignedAsync(string assignee, IReadOnlySet<string>? tenants, CancellationToken cancellationToken)
    {
        var questions = await QuestionsAsync(tenants, assignee, cancellationToken);
        var own = questions.Where(one => one.Question?.Assignee == assignee);
        return await PageAsync(DecisionRules.Order(own, time.GetUtcNow()), cancellationToken);
    }

    private async Task<OpenDecisions> ReadAsync(IReadOnlySet<string>? tenants, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        // A budget can cover the work of several tenants.
        var alerts = tenants is null ? await spend.AlertsAsync(cancellationToken) : [];
        var all = DecisionRules.Order(
            [
                .. await QuestionsAsync(tenants, assignee: null, cancellationToken),
                .. alerts.Where(alert => alert.Hold is not null).Select(alert => Of(alert)),
                .. (await effects.PageAsync("indoubt", null, null, null, MaxOfOneKind, cancellationToken, tenants))
                    .Rows.Where(effect => effect.QuestionId is not null)
                    .Select(effect => Of(effect)),
                .. (await ballots.PageAsync("people", null, null, MaxOfOneKind, cancellationToken, tenants)).Rows.Select(ballot =>
                    Of(ballot, now)
                ),
            ],
            now
        );
        return await PageAsync(all, cancellationToken);
    }

    private async Task<OpenDecisions> PageAsync(IReadOnlyList<OpenDecision> all, CancellationToken cancellationToken)
    {
        var shown = all.Take(MaxShown).ToList();
        var runs = await RunsAsync([.. shown.Select(one => one.RunId).OfType<Guid>().Distinct()], cancellationToken);
        var locks = await LocksAsync([.. runs.Keys], cancellationToken);
        return new OpenDecisions(
            [
                .. shown.Select(one =>
                    one.RunId is { } run && runs.TryGetValue(run, out var known)
                        ? one with
                        {
                            RunName = known.Name,
                            About = known.About,
                            Requester = known.Requester,
                            Locks = locks[(run, null)].Union(locks[(run, one.StepId)]).ToList() is [_, ..] held ? held : null,
                        }
                        : one
                ),
            ],
            all.Count
        );
    }

    private Task<IReadOnlyList<OpenDecision>> QuestionsAsync(
        IReadOnlySet<string>? tenants,
        string? assignee,
        CancellationToken cancellationToken
    )
    {
        var where = Conditions.Where([$"questions > 0", Conditions.Tenants(tenants)]);
        var assigned = assignee is null ? Sql.Empty : (Sql)$" AND {StepQuestion.RunAsks(assignee)}";
        const string AboutEffect = InputRequired.EffectQuestion + "%";
        return reads.QueryAsync(
            $"""
            SELECT s.run_id, r.name, s.step_id, s.agent_type, s.question_id, s.wait_ends_at, r.updated_at, {StepQuestion.Body} AS question, s.attempt
            FROM (SELECT run_id, name, updated_at FROM coordination.monitor_run m{where}{assigned} ORDER BY run_id LIMIT {QuestionLimit}) r
            JOIN coordination.coord_v1_steps s ON s.run_id = r.run_id
            WHERE s.question_id IS NOT NULL AND s.question_id NOT LIKE {AboutEffect}
            """,
            row =>
            {
                var (run, name, step, id, since) = (
                    row.Id("run_id"),
                    row.Text("name"),
                    row.Text("step_id"),
                    row.Text("question_id"),
                    row.Time("updated_at")
                );
                var question = row.JsonOrNull("question") is { } body ? Questions.View(body, since) : new QuestionView("", null, since);
                // A step may ask under the same id again. One question can also stay open through several attempts.
                var attempt =
                    row.JsonOrNull("question") is { } asked && asked.TryGetProperty("attempt", out var first)
                        ? first.GetInt32()
                        : row.Int("attempt");
                return new OpenDecision(
                    $"question:{run}:{step}:{id}:{attempt}",
                    DecisionRules.Question,
                    DecisionRules.AlikeOf(name, step, question),
                    since,
                    row.TimeOrNull("wait_ends_at"),
                    run,
                    name,
                    null,
                    step,
                    row.Text("agent_type"),
                    id,
                    question,
                    null,
                    null
                );
            },
            cancellationToken
        );
    }

    private async Task<IReadOnlyDictionary<Guid, (string Name, string? About, string? Requester)>> RunsAsync(
        Guid[] ids,
        CancellationToken cancellationToken
    ) =>
        ids.Length == 0
            ? new Dictionary<Guid, (string, string?, string?)>()
            : (
                await reads.QueryAsync(
                    $"SELECT run_id, name, business_scope, requester FROM coordination.coord_v1_runs WHERE run_id {ids:in}",
                    row =>
                        (
                            Id: row.Id("run_id"),
                            Name: row.Text("name"),
                            About: row.TextOrNull("business_scope"),
                            Requester: row.TextOrNull("requester")
                        ),
                    cancellationToken
                )
            )
                .DistinctBy(run => run.Id)
                .ToDictionary(run => run.Id, run => (run.Name, run.About, run.Requester));

    private async Task<ILookup<(Guid RunId, string? StepId), DecisionLock>> LocksAsync(Guid[] runs, CancellationToken cancellationToken)
    {
        var rows =
            runs.Length == 0
                ? []
                : await reads.QueryAsync(
                    $"""
                    SELECT h.run_id, h.step_id, h.tenant, h.name, (SELECT count(DISTINCT w.run_id) FROM coordination.coord_v1_locks w
                      WHERE w.tenant = h.tenant AND w.name = h.name AND w.state = 'waiting' AND w.run_id <> h.run_id) AS waiting
                    FROM coordination.coord_v1_locks h WHERE h.run_id {runs:in} AND h.state IN ('held', 'inherited') ORDER BY h.name
                    """,
                    row =>
                        (
                            Holder: (row.Id("run_id"), row.TextOrNull("step_id")),
                            Lock: new DecisionLock(row.Text("tenant"), row.Text("name"), row.Long("waiting"))
                        ),
                    cancellationToken
                );
        return rows.ToLookup(row => row.Holder, row => row.Lock);
    }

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
