using System.Reflection;
using Coordination.Contracts;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Logs a failed attempt and makes its reply.</summary>
internal static class AttemptFailures
{
    /// <summary>Reports an effect in doubt, because the run decides by it what to compensate.</summary>
    public static Verdict Doubtful(Verdict verdict, EffectSession? effects) =>
        effects is { HasDoubt: true }
            ? verdict with
            {
                Reason = ReasonCode.InDoubt,
                Detail = verdict.Detail ?? "An effect was interrupted, and its outcome is unknown.",
            }
            : verdict;

    /// <summary>The attempt was cancelled.</summary>
    public static readonly Verdict Cancelled = new(FailureClass.Cancelled, ReasonCode.Cancelled);

    /// <summary>The attempt took longer than its timeout or the run's deadline.</summary>
    public static readonly Verdict TimedOut = new(FailureClass.Timeout, ReasonCode.DeadlineExceeded);

    /// <summary>
    /// Logs a failure under a new incident id. The reply has an unhandled exception's type, never its message. Votes are sealed until the ballot closes, and a
    /// message could reveal the choice, so only the stack trace of a voter's failure is logged.
    /// </summary>
    public static StepReply Fail(
        ILogger logger,
        AgentRegistration agent,
        StepCommand command,
        Verdict verdict,
        Exception? exception,
        string? worker = null
    )
    {
        var incident = Guid.CreateVersion7().ToString("N");
        if (command is VoteCommand vote)
        {
            logger.VoteFailed(
                agent.Type,
                command.RunId,
                vote.Round,
                verdict.Class,
                verdict.Reason,
                exception is null ? verdict.Detail : StackTraceOf(exception),
                incident
            );
            return StepReply.CouldNotVote(agent, vote, verdict, incident);
        }

        var (error, detail) = QuotedResult.Omit(exception, verdict.Detail);
        logger.StepFailed(
            error,
            agent.Type,
            command.StepId,
            command.RunId,
            command.Attempt,
            verdict.Class,
            verdict.Reason,
            detail,
            incident
        );
        if (verdict.Detail is null && exception is not null && worker is not null)
        {
            var cause = $"Unhandled {Text.Bounded(TypeOf(exception), 100)} on worker {worker}, incident {incident}.";
            verdict = verdict with { Detail = $"{cause} The worker's log has the message." };
        }

        return StepReply.Failed(command, verdict, incident);
    }

    private static string TypeOf(Exception exception) =>
        exception is AggregateException or TargetInvocationException && exception.InnerException is { } inner
            ? TypeOf(inner)
            : (exception as IForeignException)?.Type ?? exception.GetType().Name;

    private static string StackTraceOf(Exception exception)
    {
        var cause = exception.GetBaseException();
        return $"{exception.GetType().Name}{(ReferenceEquals(cause, exception) ? "" : $" by {cause.GetType().Name}")}\n{cause.StackTrace?.Replace(Environment.NewLine, "\n", StringComparison.Ordinal)}";
    }
}
