namespace Coordination.Store;

/// <summary>Reads when a run or ballot was erased. A team learns it only within its tenant.</summary>
internal static class ErasureTime
{
    /// <summary>Returns an SQL expression that is null unless the expression <paramref name="id"/> is an erased id.</summary>
    public static string Of(SqlDialect sql, string id) =>
        sql.IsSqlite ? $"(SELECT erasure.erased_at FROM erasure WHERE erasure.id = {id})" : $"coordination.erasure_time({id})";

    public static async Task<DateTimeOffset?> FindAsync(IUnitOfWorkFactory units, Guid id, CancellationToken cancellationToken) =>
        (await units.QueryAsync(Query(id), Read, cancellationToken))[0];

    public static async ValueTask<DateTimeOffset?> FindAsync(IUnitOfWork work, Guid id, CancellationToken cancellationToken) =>
        (await work.QueryAsync(Query(id), Read, cancellationToken))[0];

    public static string NoOutputs(Guid runId, DateTimeOffset at) =>
        $"Run {runId} was erased at {at:u}, so its outputs and texts are gone.";

    public static string NoRerun(Guid runId, DateTimeOffset at) =>
        $"Run {runId} was erased at {at:u}, so it cannot be run again. Submit new work under a new id or key.";

    public static string NoUndo(Guid runId, DateTimeOffset at) =>
        $"Run {runId} was erased at {at:u}, so it cannot be compensated. Reverse its effects in the target systems.";

    private static Sql Query(Guid id) => $"SELECT {Sql.Of(Of, id)} AS erased_at";

    private static DateTimeOffset? Read(Row row) => row.TimeOrNull("erased_at");
}
