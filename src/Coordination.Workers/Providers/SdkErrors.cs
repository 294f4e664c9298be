using System.Net;

namespace Coordination.Workers;

/// <summary>
/// Inspects SDK exceptions. They carry the response's status in a member such as <c>StatusCode</c>, or wrap the connection error.
/// Google's derive from <see cref="HttpRequestException"/>, and hide its status with their own.
/// </summary>
internal static class SdkErrors
{
    private static readonly string[] Names = ["Status", "StatusCode", "HttpStatusCode", "HttpStatus"];

    /// <summary>The failing HTTP status an exception carries; null where it has none.</summary>
    public static HttpStatusCode? StatusOf(Exception error)
    {
        foreach (var property in error.GetType().GetProperties().Where(property => Names.Contains(property.Name)))
        {
            var status = property.GetIndexParameters().Length > 0 ? null : property.GetValue(error);
            if (status is int or HttpStatusCode && (int)status is >= 400 and < 600 and var failing)
            {
                return (HttpStatusCode)failing;
            }
        }

        return null;
    }

    /// <summary>Returns the error, or the inner exception, that carries an HTTP status; null if there was no response.</summary>
    public static Exception? CauseWithStatus(Exception? error) =>
        error is null || StatusOf(error) is not null ? error : CauseWithStatus(error.InnerException);

    /// <summary>Whether an error is the cause, or has it anywhere among its inner exceptions.</summary>
    public static bool Wraps(Exception? error, Exception cause) =>
        error is AggregateException several
            ? several.InnerExceptions.Any(one => Wraps(one, cause))
            : error is not null && (error == cause || Wraps(error.InnerException, cause));

    /// <summary>Flattens an aggregate of failures, such as an SDK's own retries or parallel tasks.</summary>
    public static IReadOnlyList<Exception> Each(AggregateException several) => several.Flatten().InnerExceptions;
}
