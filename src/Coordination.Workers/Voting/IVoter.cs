namespace Coordination.Workers;

/// <summary>
/// Votes in ballots. Register it with <c>services.AddVoter&lt;TVoter&gt;("name")</c>; an agent added with <c>AddAgent</c> that implements this
/// interface votes, too. The worker creates a new instance, in its own dependency injection scope, for every question.
/// </summary>
public interface IVoter
{
    /// <summary>
    /// Answers one question. It may be called again for the same question in another process after a crash, so make model calls and reads through the
    /// context, which journals them. After an exception that retries do not cure, the voter counts as silent. Votes are sealed until the ballot closes: do not log them.
    /// </summary>
    Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken);
}
