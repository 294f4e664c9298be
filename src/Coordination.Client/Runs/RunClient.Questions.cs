namespace Coordination.Workers;

public sealed partial class RunClient
{
    internal QuestionWaits QuestionWaits { get; }

    /// <summary>
    /// Returns up to 1,000 open questions of a run and all its descendants. Answer each with its own <see cref="OpenQuestion.RunId"/>. A team's login may read them only
    /// if the team acts for people.
    /// </summary>
    /// <param name="runId">The run, usually the root of its tree.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<IReadOnlyList<OpenQuestion>> GetTreeQuestionsAsync(Guid runId, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() => queries.TreeQuestionsAsync(runId, cancellationToken));

    /// <summary>
    /// Waits until the run or one of its descendants asks a question, or until the run ends. It skips the questions that this client has answered, so you can
    /// call it again directly after <see cref="AnswerAsync"/>. A team's login may call it only if the team acts for people.
    /// <c>PeopleInbox.WaitAsync</c> also waits for ballots.
    /// </summary>
    /// <param name="runId">The run, which may be a conversation's turn.</param>
    /// <param name="timeout">How long to wait.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>An open question, at most half a second after it was asked; null if the run has ended, whatever its status.</returns>
    /// <exception cref="TimeoutException">The timeout elapsed, or the run cannot start because its submission is a dead letter.</exception>
    public async Task<OpenQuestion?> WaitForQuestionAsync(Guid runId, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        await PeopleRight.RequireAsync(units, cancellationToken);
        return await QuestionWaits.WaitAsync(runId, timeout, () => QuestionWaits.FindAsync(runId, cancellationToken), cancellationToken);
    }
}
