using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The statements for the table <c>stored_body</c>. PostgreSQL uses functions: a team's role has no table privileges and reads only values whose key it knows.
/// </summary>
internal static class BodyTable
{
    /// <summary>The pieces of a value, in their order.</summary>
    public static Statement Read(SqlDialect sql, Guid runId, string hash) =>
        new(
            sql is PostgresDialect
                ? $"SELECT {sql.Table("read_body")}(@run, @hash)"
                : $"SELECT bytes FROM {sql.Table("stored_body")} WHERE run_id = @run AND hash = @hash ORDER BY piece",
            ("run", runId, ColumnKind.Uuid),
            ("hash", hash, ColumnKind.Text)
        );

    /// <summary>Copies values to another run, so that they outlive their first run. Only a host may do this.</summary>
    public static Statement Copy(SqlDialect sql, Guid sourceRunId, Guid runId, string[] hashes) =>
        new(
            $"""
            INSERT INTO {sql.Table("stored_body")} (run_id, hash, piece, bytes, is_payload, stored_at)
            SELECT @run, hash, piece, bytes, is_payload, {sql.Now} FROM {sql.Table("stored_body")} WHERE run_id = @source AND {sql.AnyOf(
                "hash",
                "@hashes"
            )}
            ON CONFLICT (run_id, hash, piece) DO NOTHING
            """,
            ("run", runId, ColumnKind.Uuid),
            ("source", sourceRunId, ColumnKind.Uuid),
            ("hashes", hashes, ColumnKind.Text)
        );

    /// <summary>Stores consecutive pieces. Storing them again renews their timestamp, because orphaned pieces are deleted after some days.</summary>
    public static Statement Store(SqlDialect sql, Guid runId, string hash, (int Piece, byte[] Bytes)[] pieces, bool isPayload)
    {
        StatementParameter[] named =
        [
            ("run", runId, ColumnKind.Uuid),
            ("hash", hash, ColumnKind.Text),
            ("payload", isPayload, ColumnKind.Bool),
        ];
        if (sql is PostgresDialect)
        {
            return new Statement(
                $"SELECT {sql.Table("store_body")}(@run, @hash, @first, @pieces, @payload)",
                [
                    .. named,
                    ("first", pieces[0].Piece, ColumnKind.Int32),
                    ("pieces", pieces.Select(piece => piece.Bytes).ToArray(), ColumnKind.Bytes),
                ]
            );
        }

        return new Statement(
            $"""
            INSERT INTO {sql.Table("stored_body")} AS b (run_id, hash, piece, bytes, is_payload, stored_at)
            VALUES {string.Join(", ", pieces.Select((_, i) => $"(@run, @hash, @piece{i}, @bytes{i}, @payload, {sql.Now})"))}
            ON CONFLICT (run_id, hash, piece) DO UPDATE SET is_payload = b.is_payload OR excluded.is_payload, stored_at = excluded.stored_at
            """,
            [
                .. named,
                .. pieces.SelectMany(
                    (piece, i) =>
                        new StatementParameter[]
                        {
                            ($"piece{i}", piece.Piece, ColumnKind.Int32),
                            ($"bytes{i}", piece.Bytes, ColumnKind.Bytes),
                        }
                ),
            ]
        );
    }
}
