using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads shared records and their history.</summary>
internal sealed class RecordReads(Reads reads)
{
    private static readonly Sql Columns = $"tenant, name, version, run_id, step_id, written_by, written_at";

    public async Task<RecordPage> PageAsync(NameQuery query, CancellationToken cancellationToken) =>
        Paged(
            await reads.QueryAsync(
                query.Complete(reads.Dialect, $"SELECT {Columns} FROM coordination.coord_v1_records", $"replaced_at IS NULL"),
                Read,
                cancellationToken
            ),
            query.Size,
            last => Cursor.Write(last.Tenant, last.Name)
        );

    /// <exception cref="Refusal">There is no such record.</exception>
    public async Task<RecordPage> HistoryAsync(string tenant, string name, string? after, int size, CancellationToken cancellationToken)
    {
        var before = Cursor.Read(after, 1, last => last[0].GetInt64());
        var rows = await reads.QueryAsync(Versions(Columns, tenant, name, "<", before ?? long.MaxValue, size + 1), Read, cancellationToken);
        return rows.Count == 0 && before is null
            ? throw Missing(tenant, name, version: null)
            : Paged(rows, size, last => Cursor.Write(last.Version));
    }

    /// <summary>Reads a version, or the current one.</summary>
    /// <exception cref="Refusal">There is no such record or version.</exception>
    public async Task<RecordContent> ContentAsync(string tenant, string name, long? version, CancellationToken cancellationToken) =>
        await reads.FindAsync(
            Versions($"{Columns}, value", tenant, name, version is null ? "<" : "=", version ?? long.MaxValue, limit: 1),
            row => new RecordContent(Read(row), RecordText.Indented(row.Text("value"))),
            cancellationToken
        ) ?? throw Missing(tenant, name, version);

    private static Sql Versions(Sql columns, string tenant, string name, string comparison, long version, int limit)
    {
        var (compared, rows) = (Sql.Raw(comparison), Sql.Raw($"{limit}"));
        return $"SELECT {columns} FROM coordination.coord_v1_records WHERE tenant = {tenant} AND name = {name} AND version {compared} {version} ORDER BY version DESC LIMIT {rows}";
    }

    private static RecordRow Read(Row row) =>
        new(
            row.Text("tenant"),
            row.Text("name"),
            row.Long("version"),
            row.IdOrNull("run_id"),
            row.TextOrNull("step_id"),
            row.Text("written_by"),
            row.Time("written_at")
        );

    private static RecordPage Paged(IReadOnlyList<RecordRow> rows, int size, Func<RecordRow, string> cursor) =>
        new([.. rows.Take(size)], rows.Count > size ? cursor(rows[size - 1]) : null);

    private static Refusal Missing(string tenant, string name, long? version) =>
        Refusal.NotFound($"Tenant '{tenant}' has no {(version is null ? "" : $"version {version} of ")}record {LockNames.Quoted(name)}");
}
