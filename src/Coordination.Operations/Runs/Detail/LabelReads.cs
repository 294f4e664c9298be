namespace Coordination.Operations;

/// <summary>Reads the labels of runs.</summary>
internal static class LabelReads
{
    /// <summary>Returns a run's labels as <c>key=value</c>, in ordinal order.</summary>
    public static async Task<IReadOnlyList<string>> OfAsync(IQueries queries, Guid runId, CancellationToken cancellationToken) =>
        [.. (await queries.QueryAsync(LabelTable.Of(runId), row => row.Text("label"), cancellationToken)).Order(StringComparer.Ordinal)];
}
