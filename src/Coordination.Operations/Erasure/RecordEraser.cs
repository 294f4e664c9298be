using Coordination.Persistence;
using Coordination.Sagas.Erasure;
using Coordination.Sagas.Locks;
using Coordination.Workers;

namespace Coordination.Operations;

internal sealed record RecordName(string Tenant, string Name)
{
    public static RecordName Read(Row row) => new(row.Text("tenant"), row.Text("name"));
}

/// <summary>Sets every version of a shared record to null, and adds one more, so that a program that has read the old value cannot write it back.</summary>
internal static class RecordEraser
{
    /// <summary>Selects the records that still have a value from a run of the tree.</summary>
    public static Sql WrittenBy(ErasureTree tree) =>
        $"""
            SELECT tenant, name FROM coordination.shared_record WHERE run_id {tree.Runs:in} AND value <> 'null'
            UNION
            SELECT r.tenant, r.name FROM coordination.erasure e JOIN coordination.shared_record r ON r.run_id = e.id
            WHERE e.root_id = {tree.RootId} AND r.value <> 'null'
            ORDER BY tenant, name
            """;

    /// <summary>Returns why the record cannot be erased now, or null. The text does not name the record.</summary>
    public static async Task<string?> RefusalAsync(IUnitOfWorkFactory units, RecordName record, CancellationToken cancellationToken) =>
        (await units.QueryAsync(State(record), ReadState, cancellationToken))[0].Refusal;

    /// <exception cref="GuardFailedException">A record does not exist, or a run holds it.</exception>
    public static async Task EraseAsync(
        IUnitOfWork work,
        IReadOnlyList<RecordName> records,
        SubjectKey key,
        Guid? operationId,
        CancellationToken cancellationToken
    )
    {
        // Loading serializes the names with grants and with other writers.
        foreach (var tenant in records.GroupBy(record => record.Tenant, record => record.Name, StringComparer.Ordinal))
            await LockStore.Of(work.Dialect).LoadAsync(work, tenant.Key, Guid.Empty, [.. tenant], cancellationToken);
        foreach (var record in records)
        {
            var (version, refusal) = (await work.QueryAsync(State(record), ReadState, cancellationToken))[0];
            if (refusal is not null)
                throw new GuardFailedException(refusal);
            work.Execute($"UPDATE coordination.shared_record SET value = 'null' WHERE tenant = {record.Tenant} AND name = {record.Name}");
            RecordTable.Write(
                work,
                record.Tenant,
                new RecordVersion
                {
                    Name = record.Name,
                    Version = version + 1,
                    Value = RecordTable.Parse("null"),
                    WrittenBy = Erased.Text,
                }
            );
            // A record can be written and erased again, so each erasure has its own id.
            work.Execute(
                $"""
                INSERT INTO coordination.erasure (id, kind, tenant, root_id, erased_at, operation_id, sealed)
                VALUES ({Guid.CreateVersion7()}, 'record', {record.Tenant}, {key.IdOf(record)}, {Sql.Now}, {operationId}, {true})
                """
            );
        }
    }

    private static Sql State(RecordName record)
    {
        Sql named = $"tenant = {record.Tenant} AND name = {record.Name}";
        return $"""
            SELECT (SELECT max(version) FROM coordination.shared_record WHERE {named}) AS version,
              (SELECT run_id FROM coordination.lock_request WHERE {named} AND granted_at IS NOT NULL AND closed_until IS NULL LIMIT 1) AS holder
            """;
    }

    private static (long Version, string? Refusal) ReadState(Row row) =>
        (
            row.LongOrNull("version") ?? 0,
            row.IdOrNull("holder") is { } holder
                ? $"Run {holder} holds the shared record. Wait until it releases the record, or cancel it, and erase again."
            : row.IsNull("version") ? "There is no such record. Check its name and its tenant."
            : null
        );
}
