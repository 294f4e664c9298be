using System.Net;

namespace Coordination.Workers;

/// <summary>
/// Exceptions of SDKs. Those of OpenAI, Azure, AWS, Google and others are no <see cref="HttpRequestException"/>, but carry the answer's status in a member named
/// <c>Status</c> or <c>StatusCode</c>, or wrap what broke the connection.
/// </summary>
internal static class SdkErrors
{
    private static readonly string[] Names = ["Status", "StatusCode"];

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

    /// <summary>The error itself, or the one it wraps, that tells of an HTTP answer; null where nobody answered.</summary>
    public static Exception? CauseWithStatus(Exception? error) =>
        error is null || StatusOf(error) is not null ? error : CauseWithStatus(error.InnerException);

    /// <summary>Whether an error is the cause, or has it anywhere among its inner exceptions.</summary>
    public static bool Wraps(Exception? error, Exception cause) =>
        error is AggregateException several
            ? several.InnerExceptions.Any(one => Wraps(one, cause))
            : error is not null && (error == cause || Wraps(error.InnerException, cause));

    /// <summary>Everything that several failures come to: an SDK's own tries, or work done side by side.</summary>
    public static IReadOnlyList<Exception> Each(AggregateException several) => several.Flatten().InnerExceptions;
}
