using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Reads where a run stands in its tree: the step that asked for it, and the runs that its own steps have asked for.</summary>
internal sealed class RunTreeReads(Reads reads)
{
    private const int MostChildren = 100;
    private readonly SqlDialect sql = reads.Dialect;

    public Task<RerunLinks?> RerunsAsync(Guid runId, CancellationToken cancellationToken) =>
        RerunLinkReads.FindAsync(reads, runId, cancellationToken);

    /// <param name="runId">The run.</param>
    /// <param name="moment">As it was then; null: now.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task<ParentView?> ParentAsync(Guid runId, DateTimeOffset? moment, CancellationToken cancellationToken) =>
        reads.FindAsync(
            new Statement(
                "SELECT p.run_id, c.parent_step_id, c.call, p.name, p.status, p.ended_at "
                    + $"FROM {sql.Table("coord_v1_children")} c JOIN {sql.Table("monitor_run_source")} p ON p.run_id = c.parent_run_id WHERE c.run_id = @run",
                ("run", runId, ColumnKind.Uuid)
            ),
            row => new ParentView(
                sql.ReadGuid(row, 0),
                row.GetString(1),
                row.Text(2),
                row.GetString(3),
                Status(row.GetString(4), sql.Time(row, 5), moment)
            ),
            cancellationToken
        );

    /// <inheritdoc cref="ParentAsync"/>
    public async Task<ChildrenView> ChildrenAsync(Guid runId, DateTimeOffset? moment, CancellationToken cancellationToken)
    {
        var found = await reads.QueryAsync(
            new Statement(
                "SELECT run_id, parent_step_id, call, name, status, accepted_at, ended_at, count(*) OVER (), "
                    // What an early end undoes belongs to that end: its status tells it.
                    + $"CASE WHEN status IN ('completed', 'partial') THEN (SELECT {Undoing} FROM {sql.Table("coord_v1_history")} h "
                    + $"WHERE h.run_id = c.run_id AND h.event IN ('{HistoryEvents.UndoRequested}', '{HistoryEvents.UndoEnded}')"
                    + $"{(moment is null ? "" : " AND h.at <= @moment")} ORDER BY h.id DESC LIMIT 1) END "
                    + $"FROM {sql.Table("coord_v1_children")} c WHERE parent_run_id = @run{(moment is null ? "" : " AND accepted_at <= @moment")} "
                    + "ORDER BY accepted_at, run_id LIMIT @limit",
                [
                    ("run", runId, ColumnKind.Uuid),
                    ("limit", (long)MostChildren, ColumnKind.Int64),
                    .. moment is null ? Array.Empty<StatementParameter>() : [("moment", moment, ColumnKind.Time)],
                ]
            ),
            row =>
            {
                var ended = sql.Time(row, 6);
                return (
                    Child: new ChildView(
                        sql.ReadGuid(row, 0),
                        row.GetString(1),
                        row.Text(2),
                        row.GetString(3),
                        Status(row.GetString(4), ended, moment),
                        sql.ReadTime(row, 5),
                        ended > moment ? null : ended
                    )
                    {
                        Undone = row.Text(8),
                    },
                    All: (int)row.GetInt64(7)
                );
            },
            cancellationToken
        );
        return new ChildrenView([.. found.Select(row => row.Child)], found is [var (_, all), ..] ? all : 0);
    }

    /// <summary>Lists the budgets that hold a run, or a run of the tree whose root it is.</summary>
    public Task<IReadOnlyList<string>> HeldByAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement(
                $"""
                SELECT DISTINCT b.id FROM {sql.Table("budget_wait")} w
                JOIN {sql.Table("budget")} b ON b.id = w.budget_id AND b.revision = w.revision AND b.mode = 'hold'
                LEFT JOIN {sql.Table("run_child")} c ON c.run_id = w.run_id WHERE w.run_id = @run OR c.root_run_id = @run ORDER BY b.id
                """,
                ("run", runId, ColumnKind.Uuid)
            ),
            row => row.GetString(0),
            cancellationToken
        );

    /// <summary>Who had a run undone after its end, and why; null: nobody.</summary>
    public Task<RunCancel?> UndoAsync(Guid runId, CancellationToken cancellationToken) =>
        reads.FindAsync(
            new Statement(
                $"SELECT detail, at FROM {sql.Table("coord_v1_history")} WHERE run_id = @run AND event = '{HistoryEvents.UndoRequested}' ORDER BY id DESC LIMIT 1",
                ("run", runId, ColumnKind.Uuid)
            ),
            row =>
            {
                var said = JsonSerializer.Deserialize<Dictionary<string, string>>(row.GetString(0))!;
                return new RunCancel(said["by"], said.GetValueOrDefault("note"), sql.ReadTime(row, 1));
            },
            cancellationToken
        );

    private string Undoing =>
        $"CASE WHEN h.event = '{HistoryEvents.UndoRequested}' THEN 'being undone' WHEN {sql.Contains("COALESCE(h.detail, '')", "'\"left\"'")} THEN 'partly undone' ELSE 'undone' END";

    /// <summary>Of an earlier moment only the run's own history would tell more than whether it had ended.</summary>
    public static string Status(string status, DateTimeOffset? ended, DateTimeOffset? moment) =>
        moment is null || ended <= moment ? status : "running";
}
