namespace Coordination.Workers;

public sealed partial class RunClient
{
    /// <summary>
    /// Returns up to 1,000 open questions of a run and all its descendants. Answer each with its own <see cref="OpenQuestion.RunId"/>. A team's login may read them only
    /// if the team acts for people.
    /// </summary>
    /// <param name="runId">The run, usually the root of its tree.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<IReadOnlyList<OpenQuestion>> GetTreeQuestionsAsync(Guid runId, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() => queries.TreeQuestionsAsync(runId, cancellationToken));
}
