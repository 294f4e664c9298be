using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>
/// Accepts only the first answer to a question. The commit that sends an answer also claims the question, so the second of two concurrent answers is refused.
/// A claim expires after five minutes, so that a lost answer can be given again.
/// </summary>
internal sealed class AnswerClaims(IUnitOfWorkFactory units)
{
    /// <summary>The message for the second answer.</summary>
    public const string Taken = "Another answer was just submitted. Check again in a moment to see its result.";

    private static readonly TimeSpan ExpiresAfter = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    /// <summary>Deletes a few expired rows. A commit that adds a row to the table without a claim needs it, because an installation may get no answers.</summary>
    public static Sql SomeExpired =>
        $"""
            DELETE FROM coordination.monitor_answer WHERE subject IN (
              SELECT subject FROM coordination.monitor_answer WHERE at < (SELECT {-Retention:fromNow}) ORDER BY at LIMIT 10 {Sql.ForUpdateSkipLocked})
            """;

    /// <summary>Whether an answer has just been submitted.</summary>
    public async Task<bool> IsTakenAsync(string subject, CancellationToken cancellationToken)
    {
        Sql query = $"SELECT 1 FROM coordination.monitor_answer WHERE subject = {subject} AND at >= {-ExpiresAfter:fromNow}";
        return (await units.QueryAsync(query, _ => true, cancellationToken)).Count > 0;
    }

    /// <summary>Claims the question in the commit that sends the answer.</summary>
    /// <param name="work">The unit of work that sends the answer.</param>
    /// <param name="subject">Identifies the question, and differs each time that it is asked.</param>
    /// <param name="viewer">Who answers.</param>
    public void Take(IUnitOfWork work, string subject, Viewer viewer)
    {
        Sql claim = $"""
            INSERT INTO coordination.monitor_answer AS known (subject, actor, at) VALUES ({subject}, {viewer.Name}, {Sql.Now})
            ON CONFLICT (subject) DO UPDATE SET actor = excluded.actor, at = excluded.at WHERE known.at < {-ExpiresAfter:fromNow}
            """;
        work.Execute(claim.For(units.Dialect) with { MustAffect = Taken });
        work.Execute($"DELETE FROM coordination.monitor_answer WHERE at < {-Retention:fromNow}");
    }
}
