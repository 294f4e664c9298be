using Coordination.Contracts;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// Records the failed attempts of the current delivery in memory, with the same bound as the stored list. It is created on the first failure,
/// and nothing is stored if the message eventually succeeds. Only the consumers of one message share it, and they may fail concurrently.
/// </summary>
internal sealed class FailureNotes(TimeProvider clock)
{
    private readonly List<(int Number, Exception Exception, long At)> notes = [];
    private int count;

    /// <summary>Records an attempt's exception. Always returns false, so that an exception filter can call it without unwinding the stack.</summary>
    public static bool Note(ReceiveContext context, Exception exception, Func<TimeProvider> clock)
    {
        // Cancellation at shutdown is not a failure of the message.
        if (!(exception is OperationCanceledException && context.CancellationToken.IsCancellationRequested))
        {
            context.GetOrAddPayload(() => new FailureNotes(clock())).Add(exception);
        }

        return false;
    }

    public void Add(Exception exception)
    {
        lock (notes)
        {
            if (notes.Count == AttemptList.Most)
            {
                notes.RemoveAt(AttemptList.First);
            }

            notes.Add((++count, exception, clock.GetTimestamp()));
        }
    }

    /// <summary>Returns the recorded failures, oldest first.</summary>
    /// <param name="keepText">Whether to include the exception messages in addition to their types.</param>
    public IReadOnlyList<FreshFailure> Read(bool keepText)
    {
        lock (notes)
        {
            return [.. notes.Select(note => Failure(note.Number, note.Exception, clock.GetElapsedTime(note.At), keepText))];
        }
    }

    internal static FreshFailure Failure(int number, Exception exception, TimeSpan ago, bool keepText)
    {
        var cause = exception.GetBaseException();
        return cause is MessageRefusedException refused
            ? new FreshFailure(number, refused.Reason, null, FailureText.Of(refused.Detail), ago)
            : new FreshFailure(number, Code(exception), cause.GetType().Name, keepText ? FailureText.Of(cause.Message) : null, ago);
    }

    private static string Code(Exception exception) =>
        Faults.IsConflict(exception) ? ReasonCode.VersionConflict
        : Faults.IsDatabaseAway(exception) ? ReasonCode.Degraded
        : ReasonCode.NonRetryable;
}
