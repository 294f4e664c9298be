using System.ComponentModel;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>Sorts exceptions of the pipeline by what helps: wait for the database, try again, or park.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Faults
{
    /// <summary>The database is away or overloaded: waiting helps.</summary>
    public static bool IsDatabaseAway(Exception exception) =>
        exception switch
        {
            _ when SqlErrors.Classify(exception) == SqlError.Unavailable => true,
            AggregateException { InnerException: { } inner } => IsDatabaseAway(inner),
            { InnerException: { } inner } when exception is SagaException or MassTransitException => IsDatabaseAway(inner),
            _ => false,
        };

    /// <summary>Two messages met on the same rows: the same work once more will do.</summary>
    public static bool IsConflict(Exception exception) =>
        exception switch
        {
            GuardFailedException => true,
            _ when SqlErrors.Classify(exception) == SqlError.Conflict => true,
            { InnerException: { } inner } when exception is SagaException or MassTransitException => IsConflict(inner),
            _ => false,
        };
}
