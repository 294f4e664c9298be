using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The statements for the table <c>stored_body</c>. PostgreSQL uses functions: a team's role has no table privileges and reads only values whose key it knows.
/// </summary>
internal static class BodyTable
{
    /// <summary>Reads the pieces of a value, in their order.</summary>
    public static Statement Read(SqlDialect sql, Guid runId, string hash) =>
        sql.IsSqlite
            ? sql.Statement($"SELECT bytes FROM stored_body WHERE run_id = {runId} AND hash = {hash} ORDER BY piece")
            : sql.Statement($"SELECT coordination.read_body({runId}, {hash})");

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
    public static Statement Store(SqlDialect sql, Guid runId, string hash, (int Piece, byte[] Bytes)[] pieces, bool isPayload)
    {
        if (!sql.IsSqlite)
        {
            var (first, bytes) = (pieces[0].Piece, Array.ConvertAll(pieces, piece => piece.Bytes));
            return sql.Statement($"SELECT coordination.store_body({runId}, {hash}, {first}, {bytes}, {isPayload})");
        }

        var rows = Sql.Join(", ", pieces.Select(Sql (one) => $"({runId}, {hash}, {one.Piece}, {one.Bytes}, {isPayload}, {Sql.Now})"));
        return sql.Statement(
            $"""
            INSERT INTO stored_body AS b (run_id, hash, piece, bytes, is_payload, stored_at) VALUES {rows}
            ON CONFLICT (run_id, hash, piece) DO UPDATE SET is_payload = b.is_payload OR excluded.is_payload, stored_at = excluded.stored_at
            """
        );
    }
}
