using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads the values that a run's agents have shown. The caller checks the viewer's role, and audits the read.</summary>
internal static class ShownReads
{
    public const string Kind = "shown";

    private const int MaxValues = 200;

    /// <summary>Returns the last value of each name as of the file's moment, ordered by name.</summary>
    public static async Task<IReadOnlyList<Payload>> OfAsync(Reads reads, RunFile file, CancellationToken cancellationToken)
    {
        if (file.Erasure is not null)
            return [];
        var until = file.WrittenUntil is { } end ? (Sql)$" AND at <= {end}" : Sql.Empty;
        var values = await reads.QueryAsync(
            $"""
            SELECT j.step_id, j.tool, j.at, b.result
            FROM coordination.coord_v1_journal j JOIN coordination.monitor_journal_body b ON b.run_id = j.run_id AND b.seq = j.seq
            WHERE j.run_id = {file.Run.RunId} AND length(b.result) <= {ShownState.MaxBytes} AND j.seq IN (
              SELECT max(seq) FROM coordination.coord_v1_journal
              WHERE run_id = {file.Run.RunId} AND {JournalKind.InSql.IsShown}{until}
              GROUP BY tool ORDER BY max(seq) DESC LIMIT {MaxValues})
            """,
            Read,
            cancellationToken
        );
        return [.. values.OrderBy(value => value.Name, StringComparer.Ordinal)];
    }

    private static Payload Read(Row row)
    {
        var json = row.Bytes("result");
        return new Payload(row.Text("step_id"), Kind, CallBodies.Of(json), json.Length, row.Time("at"), Seq: null)
        {
            Name = JournalKind.NameAfterPrefix(row.Text("tool")),
        };
    }
}
