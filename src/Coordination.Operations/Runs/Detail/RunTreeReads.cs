using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>An operator's statement that the acts of a step were reversed by hand.</summary>
internal sealed record ManualReversal(string StepId, RunCancel Recorded);

/// <summary>Reads a run's position in its tree: the step that started it, and its child runs.</summary>
internal sealed class RunTreeReads(Reads reads)
{
    private const int MaxChildren = 100;
    private static readonly Sql UndoRequested = Sql.Raw($"'{HistoryEvents.UndoRequested}'");
    private static readonly Sql StepReversed = Sql.Raw($"'{HistoryEvents.StepReversed}'");
    private static readonly Sql Compensations = Sql.Raw($"'{HistoryEvents.StepCompensated}', '{HistoryEvents.CalledUndone}'");
    private static readonly Sql UndoEnded = Sql.Raw($"'{HistoryEvents.UndoEnded}'");
    private static readonly Sql IsIncomplete = Sql.Of(dialect => dialect.Contains("COALESCE(h.detail, '')", "'\"left\"'"));

    public Task<RerunLinks?> RerunsAsync(Guid runId, CancellationToken cancellationToken) =>
        RerunLinkReads.FindAsync(reads, runId, cancellationToken);

    /// <inheritdoc cref="QueueReads.OfRunAsync"/>
    public Task<QueueView?> QueueAsync(Guid runId, CancellationToken cancellationToken) =>
        new QueueReads(reads).OfRunAsync(runId, cancellationToken);

    /// <param name="runId">The run.</param>
    /// <param name="moment">The moment to show, or null for now.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    public Task<ParentView?> ParentAsync(Guid runId, DateTimeOffset? moment, CancellationToken cancellationToken) =>
        reads.FindAsync(
            $"""
            SELECT p.run_id, c.parent_step_id, c.call, p.name, p.status, p.ended_at
            FROM coordination.coord_v1_children c JOIN coordination.monitor_run_source p ON p.run_id = c.parent_run_id WHERE c.run_id = {runId}
            """,
            row => new ParentView(
                row.Id("run_id"),
                row.Text("parent_step_id"),
                row.TextOrNull("call"),
                row.Text("name"),
                Status(row.Text("status"), row.TimeOrNull("ended_at"), moment)
            ),
            cancellationToken
        );

    /// <inheritdoc cref="ParentAsync"/>
    public async Task<ChildrenView> ChildrenAsync(Guid runId, DateTimeOffset? moment, CancellationToken cancellationToken)
    {
        var recorded = Sql.If(moment is not null, $" AND h.at <= {moment}");
        var accepted = Sql.If(moment is not null, $" AND accepted_at <= {moment}");
        // If a run ended early, its status already says whether it was compensated.
        var found = await reads.QueryAsync(
            $"""
            SELECT run_id, parent_step_id, call, name, status, accepted_at, ended_at, count(*) OVER () AS total,
              CASE WHEN status IN ('completed', 'partial') THEN (
                SELECT CASE WHEN h.event = {UndoRequested} THEN 'being undone' WHEN {IsIncomplete} THEN 'partly undone'
                    WHEN EXISTS (SELECT 1 FROM coordination.coord_v1_history u WHERE u.run_id = c.run_id AND u.event IN ({Compensations})) THEN 'undone' END
                FROM coordination.coord_v1_history h WHERE h.run_id = c.run_id AND h.event IN ({UndoRequested}, {UndoEnded}){recorded}
                ORDER BY h.id DESC LIMIT 1) END AS undone
            FROM coordination.coord_v1_children c WHERE parent_run_id = {runId}{accepted} ORDER BY accepted_at, run_id LIMIT {MaxChildren}
            """,
            row => (Child: ReadChild(row, moment) with { Undone = row.TextOrNull("undone") }, All: (int)row.Long("total")),
            cancellationToken
        );
        // Undos reverse only the effects for which they are declared.
        var standing =
            moment is null && found.Any(row => row.Child.Undone == "undone")
                ? (await reads.AccountAsync(runId, cancellationToken)).All
                : [];
        var children = found.Select(row =>
            row.Child.Undone == "undone" && standing.Any(act => act.RunId == row.Child.RunId && !act.IsReversal)
                ? row.Child with
                {
                    Undone = "partly undone",
                }
                : row.Child
        );
        return new ChildrenView([.. children], found is [var (_, all), ..] ? all : 0);
    }

    /// <summary>Lists the standing effects and records of a run and its child runs, and the child runs that still run.</summary>
    public async Task<IReadOnlyList<StandingEffect>> StandingAsync(Guid runId, CancellationToken cancellationToken)
    {
        var account = await reads.AccountAsync(runId, cancellationToken);
        return
        [
            .. account
                .Standing.Take(MaxChildren)
                .Select(act => new StandingEffect(
                    act.RunId,
                    act.StepId!,
                    act.Key!,
                    act.Tool!,
                    act.Scope ?? "",
                    act.IsInDoubt,
                    account.MayBeReversed(act)
                )),
            .. account
                .RecordsAndChildren.Take(MaxChildren)
                .Select(act => new StandingEffect(
                    act.RunId,
                    act.StepId ?? "",
                    $"{act.Path}{act.RunId}{act.Scope}",
                    act.Kind == ActKind.Record ? "shared record" : "work that still runs",
                    act.Scope ?? "",
                    InDoubt: false,
                    MayBeReversed: act.Kind == ActKind.Record && account.MayBeReversed(act)
                )),
        ];
    }

    /// <summary>Lists the budgets that hold a run, or a run of the tree whose root it is.</summary>
    public Task<IReadOnlyList<string>> HeldByAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT DISTINCT b.id FROM coordination.budget_wait w
            JOIN coordination.budget b ON b.id = w.budget_id AND b.revision = w.revision AND b.mode = 'hold'
            LEFT JOIN coordination.run_child c ON c.run_id = w.run_id WHERE w.run_id = {runId} OR c.root_run_id = {runId} ORDER BY b.id
            """,
            row => row.Text("id"),
            cancellationToken
        );

    /// <summary>Returns who requested a run's compensation after its end, and why; null if there was no request.</summary>
    public Task<RunCancel?> UndoAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.FindAsync(
            $"SELECT detail, at FROM coordination.coord_v1_history WHERE run_id = {runId} AND event = {UndoRequested} ORDER BY id DESC LIMIT 1",
            ReadRequest,
            cancellationToken
        );

    /// <summary>Returns the steps whose reversal an operator has recorded, and who has vouched for each.</summary>
    public Task<IReadOnlyList<ManualReversal>> ManualReversalsAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"SELECT step_id, detail, at FROM coordination.coord_v1_history WHERE run_id = {runId} AND event = {StepReversed} ORDER BY id",
            row => new ManualReversal(row.Text("step_id"), ReadRequest(row)),
            cancellationToken
        );

    private static RunCancel ReadRequest(Row row)
    {
        var detail = JsonSerializer.Deserialize<Dictionary<string, string>>(row.TextOrNull("detail") ?? "{}")!;
        return new RunCancel(detail.GetValueOrDefault("by", "an operator"), detail.GetValueOrDefault("note"), row.Time("at"));
    }

    /// <summary>Reads a row of <c>coord_v1_children</c> as of a moment, or as of now if the moment is null.</summary>
    public static ChildView ReadChild(Row row, DateTimeOffset? moment)
    {
        var ended = row.TimeOrNull("ended_at");
        return new ChildView(
            row.Id("run_id"),
            row.Text("parent_step_id"),
            row.TextOrNull("call"),
            row.Text("name"),
            Status(row.Text("status"), ended, moment),
            row.Time("accepted_at"),
            ended > moment ? null : ended
        );
    }

    /// <summary>A run that had not ended at the moment counts as running. Its exact status then is only in its own history.</summary>
    public static string Status(string status, DateTimeOffset? ended, DateTimeOffset? moment) =>
        moment is null || ended <= moment ? status : "running";
}
