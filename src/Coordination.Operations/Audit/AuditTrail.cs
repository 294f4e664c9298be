using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The append-only audit log in the database.</summary>
internal sealed class AuditTrail(IUnitOfWorkFactory units) : IAuditTrail
{
    public Task WriteAsync(AuditEntry entry, CancellationToken ct) => units.ExecuteAsync(Line(entry), ct);

    /// <summary>Builds an entry that commits together with the change that it records.</summary>
    public Statement Line(AuditEntry entry)
    {
        var (viewer, before, after) = (entry.Viewer, entry.Before?.GetRawText(), entry.After?.GetRawText());
        Sql insert = $"""
            INSERT INTO coordination.monitor_audit (at, actor, via, kind, target, run_id, reason, outcome, detail, before, after, operation_id, from_address)
            VALUES ({Sql.Now}, {viewer.Name}, {viewer.Via}, {entry.Kind}, {entry.Target}, {entry.RunId}, {entry.Reason}, {entry.Outcome}, {entry.Detail},
              {before}, {after}, {entry.OperationId}, {viewer.From})
            """;
        return insert.For(units.Dialect);
    }
}
