using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads shared records and their history.</summary>
internal sealed class RecordReads(Reads reads)
{
    private const string Columns = "tenant, name, version, run_id, step_id, written_by, written_at";
    private readonly SqlDialect sql = reads.Dialect;
    private readonly string view = reads.Dialect.Table("coord_v1_records");

    public async Task<RecordPage> PageAsync(NameQuery query, CancellationToken cancellationToken) =>
        Paged(
            await reads.QueryAsync(query.Complete(sql, $"SELECT {Columns} FROM {view}", "replaced_at IS NULL"), Read, cancellationToken),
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
            row => new RecordContent(Read(row), RecordText.Indented(row.GetString(7))),
            cancellationToken
        ) ?? throw Missing(tenant, name, version);

    private Statement Versions(string columns, string tenant, string name, string comparison, long version, int limit) =>
        new(
            $"SELECT {columns} FROM {view} WHERE tenant = @tenant AND name = @name AND version {comparison} @version ORDER BY version DESC LIMIT {limit}",
            ("tenant", tenant, ColumnKind.Text),
            ("name", name, ColumnKind.Text),
            ("version", version, ColumnKind.Int64)
        );

    private RecordRow Read(DbDataReader row) =>
        new(row.GetString(0), row.GetString(1), row.GetInt64(2), sql.Id(row, 3), row.Text(4), row.GetString(5), sql.ReadTime(row, 6));

    private static RecordPage Paged(IReadOnlyList<RecordRow> rows, int size, Func<RecordRow, string> cursor) =>
        new([.. rows.Take(size)], rows.Count > size ? cursor(rows[size - 1]) : null);

    private static Refusal Missing(string tenant, string name, long? version) =>
        Refusal.NotFound($"Tenant '{tenant}' has no {(version is null ? "" : $"version {version} of ")}record {LockNames.Quoted(name)}");
}
