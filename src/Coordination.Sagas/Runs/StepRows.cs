using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Loads and stores the steps of runs. A small run keeps them in its own row. A large one is split: each step gets a row in <c>run_step</c>, and a decision writes only
/// those that it has changed. Queries read both forms through the view <c>whole_run</c> (decision 33).
/// </summary>
internal sealed class StepRows(SqlDialect sql)
{
    /// <summary>The most characters of step states and content that a run's row holds.</summary>
    public const int LargestWhole = 8_192;

    /// <summary>The <c>plan</c> of a row that is read for a decision. A split run's plan is cached with its steps, or read with them.</summary>
    public const string PlanUnlessSplit = "CASE WHEN substr(steps, 1, 1) = '{' THEN '' ELSE plan END";

    // An empty content keeps the stored one, so that a result is written once.
    private readonly string write =
        $"INSERT INTO {sql.Table("run_step")} AS s (run_id, step_id, position, state, content) VALUES (@run, @step, @position, @state, @content) "
        + "ON CONFLICT (run_id, step_id) DO UPDATE SET state = excluded.state, "
        + "content = CASE WHEN excluded.content = '' THEN s.content ELSE excluded.content END";
    private readonly RecentPlans plans = new();
    private readonly RecentSteps recent = new();
    private readonly PendingUpgrade upgrade = new();

    /// <summary>Whether a row's <c>steps</c> hold a stamp instead of the steps.</summary>
    public static bool IsSplit(string steps) => steps.StartsWith('{');

    public async ValueTask<RunState> LoadAsync(RunSaga saga, RunDelivery delivery)
    {
        if (saga.Parsed is var (plan, steps))
            return saga.Load(plan, steps);
        if (!IsSplit(saga.Steps))
            return saga.Load(plans);
        var known = recent.Find(saga.CorrelationId, saga.Steps) ?? await ReadAsync(saga, delivery);
        return saga.Load(known.Plan, known.Steps);
    }

    public async ValueTask StoreAsync(RunSaga saga, RunState? before, RunState next, RunDelivery delivery)
    {
        if (IsSplit(saga.Steps))
        {
            var known = recent.Find(saga.CorrelationId, saga.Steps);
            if (WriteChanges(saga, before!.Steps, next, delivery.Work) is > 0 and var written && known is not null)
                recent.Keep(saga.CorrelationId, new SplitRun(saga.Steps, known.Plan, next.Steps, known.Size + written));
            if (!next.IsActive && before.IsActive)
                recent.Forget(saga.CorrelationId);
        }
        else
        {
            saga.StoreSteps(next.Steps);
            if (next.IsActive && saga.Steps.Length + (saga.Content?.Length ?? 0) > LargestWhole && !await upgrade.IsPendingAsync(delivery))
            {
                var size = saga.Plan.Length + WriteChanges(saga, before: [], next, delivery.Work);
                recent.Keep(saga.CorrelationId, new SplitRun(saga.Steps, next.Plan, next.Steps, size));
            }
        }
    }

    /// <summary>Reads one step of a split run, in the form of the columns <c>steps</c> and <c>content</c>.</summary>
    public static async ValueTask<(string Steps, string? Content)> ReadOneAsync(
        IUnitOfWork work,
        Guid runId,
        string stepId,
        CancellationToken cancellationToken
    ) =>
        await work.QueryAsync(
            $"SELECT state, content FROM coordination.run_step WHERE run_id = {runId} AND step_id = {stepId}",
            row => (State: row.Text("state"), Content: row.TextOrNull("content")),
            cancellationToken
        )
            is [var step]
            ? ($"[{step.State}]", step.Content is null ? null : $"{{\"{JsonEncodedText.Encode(stepId).Value}\":{step.Content}}}")
            : ("[]", null);

    private async ValueTask<SplitRun> ReadAsync(RunSaga saga, RunDelivery delivery)
    {
        // In a group commit the row is not locked, so another host may have changed the steps since it was read.
        var found = await delivery.Work.QueryAsync(
            $"""
            SELECT w.plan, w.steps, w.content FROM coordination.run r JOIN coordination.whole_run w ON w.run_id = r.run_id
            WHERE r.run_id = {saga.CorrelationId} AND r.steps = {saga.Steps}
            """,
            row => (Plan: row.Text("plan"), Steps: row.Text("steps"), Content: row.TextOrNull("content")),
            delivery.Token
        );
        if (found is not [var (plan, steps, content)])
            throw new GuardFailedException($"{nameof(RunSaga)} was changed by another message");
        var size = plan.Length + steps.Length + (content?.Length ?? 0);
        var run = new SplitRun(saga.Steps, RecentPlans.Read(plan), RunSaga.ReadSteps(steps, content), size);
        recent.Keep(saga.CorrelationId, run);
        return run;
    }

    /// <summary>Writes the steps that differ from <paramref name="before"/>, and gives the row a new stamp if any does. Returns the characters written.</summary>
    private long WriteChanges(RunSaga saga, ImmutableArray<StepState> before, RunState next, IUnitOfWork work)
    {
        long written = 0;
        for (var position = 0; position < next.Steps.Length; position++)
        {
            var (was, step) = (before.IsEmpty ? null : before[position], next.Steps[position]);
            if (step == was)
                continue;
            var state = JsonSerializer.Serialize(step, RunJson.Default.StepState);
            var content =
                !StepContent.Has(step) ? null
                : was is not null && StepContent.Of(was) == StepContent.Of(step) ? ""
                : JsonSerializer.Serialize(StepContent.Of(step), RunJson.Default.StepContent);
            written += state.Length + (content?.Length ?? 0);
            work.Execute(
                new Statement(
                    write,
                    ("run", saga.CorrelationId, ColumnKind.Uuid),
                    ("step", step.Id, ColumnKind.Text),
                    ("position", position, ColumnKind.Int32),
                    ("state", state, ColumnKind.Text),
                    ("content", content, ColumnKind.Text)
                )
                {
                    IsAppended = true,
                }
            );
        }
        // Neither column has its usual JSON type, so an older host fails to read the run instead of misreading it.
        if (written > 0)
            (saga.Steps, saga.Content) = ($"{{\"run_step\":\"{Guid.NewGuid():N}\"}}", "[]");
        return written;
    }
}
