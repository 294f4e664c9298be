using System.ComponentModel;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>Classifies the pipeline's exceptions by remedy: wait for the database, retry, or park the message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Faults
{
    /// <summary>Checks whether the database is unavailable or overloaded, so that a later retry can succeed.</summary>
    public static bool IsDatabaseAway(Exception exception) =>
        exception switch
        {
            _ when SqlErrors.Classify(exception) == SqlError.Unavailable => true,
            AggregateException { InnerException: { } inner } => IsDatabaseAway(inner),
            { InnerException: { } inner } when exception is SagaException or MassTransitException => IsDatabaseAway(inner),
            _ => false,
        };

    /// <summary>Checks for a concurrency conflict on the same rows, which a retry resolves.</summary>
    public static bool IsConflict(Exception exception) =>
        exception switch
        {
            GuardFailedException => true,
            _ when SqlErrors.Classify(exception) == SqlError.Conflict => true,
            { InnerException: { } inner } when exception is SagaException or MassTransitException => IsConflict(inner),
            _ => false,
        };
}
