using System.ComponentModel;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Monitor;

/// <summary>A page of the audit, the newest first.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditPage(IReadOnlyList<AuditRow> Rows, string? Next);

/// <summary>A line of the audit.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditRow(
    long Id,
    DateTimeOffset At,
    string Actor,
    string Via,
    string Kind,
    string Target,
    Guid? RunId,
    string? Reason,
    string Outcome,
    string? Detail,
    JsonElement? Before,
    JsonElement? After,
    Guid? OperationId,
    string? From
);

/// <summary>Selects audit entries. A null member matches all.</summary>
internal sealed record AuditFilter(string? Actor, string? Kind, Guid? Run, string? Outcome);

/// <summary>Reads the audit log.</summary>
internal sealed class AuditReads(Reads reads)
{
    public async Task<AuditPage> ListAsync(AuditFilter filter, string? after, int? limit, CancellationToken cancellationToken)
    {
        var before = Cursor.Read(after, 1, values => values[0].GetInt64());
        var size = Page.Size(limit);
        var joined = Sql.Of(JoinedRuns.Sql, filter.Run.GetValueOrDefault());
        var where = Conditions.Where([
            Conditions.If(before is not null, $"id < {before}"),
            Conditions.If(filter.Actor is not null, $"actor = {filter.Actor}"),
            Conditions.If(filter.Kind is not null, $"kind = {filter.Kind}"),
            Conditions.If(filter.Run is not null, $"run_id IN ({filter.Run}, {joined})"),
            Conditions.If(filter.Outcome is not null, $"outcome = {filter.Outcome}"),
        ]);
        var oneMore = size + 1;
        var rows = await reads.QueryAsync(
            $"""
            SELECT id, at, actor, via, kind, target, run_id, reason, outcome, detail, before, after, operation_id, from_address
            FROM coordination.coord_v1_audit{where} ORDER BY id DESC LIMIT {oneMore}
            """,
            Read,
            cancellationToken
        );
        return rows.Count > size ? new AuditPage([.. rows.Take(size)], Cursor.Write(rows[size - 1].Id)) : new AuditPage(rows, null);
    }

    private static AuditRow Read(Row row) =>
        new(
            row.Long("id"),
            row.Time("at"),
            row.Text("actor"),
            row.Text("via"),
            row.Text("kind"),
            row.Text("target"),
            row.IdOrNull("run_id"),
            row.TextOrNull("reason"),
            row.Text("outcome"),
            row.TextOrNull("detail"),
            row.JsonOrNull("before"),
            row.JsonOrNull("after"),
            row.IdOrNull("operation_id"),
            row.TextOrNull("from_address")
        );
}
