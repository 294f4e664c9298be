using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The statements for the table <c>stored_body</c>.</summary>
internal abstract class BodyTable
{
    public static BodyTable Of(SqlDialect sql) => sql.IsSqlite ? new OnSqlite() : new OnPostgres();

    /// <summary>Reads the pieces of a value, in their order, as the column <c>bytes</c>.</summary>
    public abstract Sql Read(Guid runId, string hash);

    /// <summary>Copies values to another run, so that they outlive their first run. Only a host may do this.</summary>
    public static Statement Copy(SqlDialect sql, Guid sourceRunId, Guid runId, string[] hashes) =>
        sql.Statement(
            $"""
            INSERT INTO coordination.stored_body (run_id, hash, piece, bytes, is_payload, stored_at)
            SELECT {runId}, hash, piece, bytes, is_payload, {Sql.Now} FROM coordination.stored_body WHERE run_id = {sourceRunId} AND hash {hashes:in}
            ON CONFLICT (run_id, hash, piece) DO NOTHING
            """
        );

    /// <summary>Stores consecutive pieces. Storing them again renews their timestamp, because orphaned pieces are deleted after some days.</summary>
    public abstract Sql Store(Guid runId, string hash, (int Piece, byte[] Bytes)[] pieces, bool isPayload);

    /// <summary>Calls functions, because a team's role has no table privileges and reads only values whose key it knows.</summary>
    private sealed class OnPostgres : BodyTable
    {
        public override Sql Read(Guid runId, string hash) => $"SELECT coordination.read_body({runId}, {hash}) AS bytes";

        public override Sql Store(Guid runId, string hash, (int Piece, byte[] Bytes)[] pieces, bool isPayload)
        {
            var (first, bytes) = (pieces[0].Piece, Array.ConvertAll(pieces, piece => piece.Bytes));
            return $"SELECT coordination.store_body({runId}, {hash}, {first}, {bytes}, {isPayload})";
        }
    }

    private sealed class OnSqlite : BodyTable
    {
        public override Sql Read(Guid runId, string hash) =>
            $"SELECT bytes FROM stored_body WHERE run_id = {runId} AND hash = {hash} ORDER BY piece";

        public override Sql Store(Guid runId, string hash, (int Piece, byte[] Bytes)[] pieces, bool isPayload)
        {
            var rows = Sql.Join(", ", pieces.Select(Sql (one) => $"({runId}, {hash}, {one.Piece}, {one.Bytes}, {isPayload}, {Sql.Now})"));
            return $"""
                INSERT INTO stored_body AS b (run_id, hash, piece, bytes, is_payload, stored_at) VALUES {rows}
                ON CONFLICT (run_id, hash, piece) DO UPDATE SET is_payload = b.is_payload OR excluded.is_payload, stored_at = excluded.stored_at
                """;
        }
    }
}
