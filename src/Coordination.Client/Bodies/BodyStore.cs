using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Writes a run's large values to the table <c>stored_body</c>, in pieces, keyed by hash. Separate statements store them before the message that references them, so
/// concurrent commits do not wait for them. Equal values are stored once per run.
/// </summary>
internal sealed class BodyStore(IUnitOfWorkFactory units)
{
    private const int PieceBytes = 256 * 1024;

    // Pieces per statement: few enough for a short statement, but enough to avoid one disk flush per piece.
    private const int AtOnce = 8;

    public BodyReader Reader { get; } =
        new(
            units.Dialect,
            (statement, cancellationToken) =>
                units.QueryAsync(statement, units.Dialect.ByName(row => row.Bytes("bytes")), cancellationToken)
        );

    /// <summary>Stores the values and returns when all of them are durable.</summary>
    /// <param name="runId">The run.</param>
    /// <param name="bodies">The values by their hashes.</param>
    /// <param name="isPayload">True if readers of step inputs and outputs may read the values; false if they belong to the journal.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async Task StoreAsync(
        Guid runId,
        IReadOnlyDictionary<string, byte[]> bodies,
        bool isPayload,
        CancellationToken cancellationToken
    )
    {
        foreach (var statement in Insertions(units.Dialect, runId, bodies, isPayload))
        {
            await units.ExecuteAsync(statement, cancellationToken);
        }
    }

    /// <summary>Returns the insert statements for a unit of work. They exclude it from the group commit.</summary>
    public static IEnumerable<Statement> Insertions(
        SqlDialect sql,
        Guid runId,
        IReadOnlyDictionary<string, byte[]> bodies,
        bool isPayload
    ) =>
        from body in bodies
        from pieces in body.Value.Chunk(PieceBytes).Select((bytes, piece) => (Piece: piece, Bytes: bytes)).Chunk(AtOnce)
        select BodyTable.Of(sql).Store(runId, body.Key, pieces, isPayload).For(sql) with
        {
            OwnTransaction = true,
        };
}
