using System.Net;

namespace Coordination.Workers;

/// <summary>Counts the requests that one call has sent, and those that have certainly had no effect. An error describes only one of them.</summary>
internal sealed class SentRequests
{
    private int total;
    private int unrefused;
    private int unrefusedWrites;

    public bool IsEmpty => Volatile.Read(ref total) == 0;

    /// <summary>Whether the library has seen the call's requests, and each was refused or found no connection.</summary>
    public bool AreAllRefused => !IsEmpty && Volatile.Read(ref unrefused) == 0;

    /// <summary>Whether a request other than GET or HEAD may have had an effect.</summary>
    public bool MayHaveWritten => Volatile.Read(ref unrefusedWrites) > 0;

    /// <summary>The last answer with a status of 4xx.</summary>
    public Refusal? LastRefusal { get; private set; }

    public void Sending(HttpMethod method)
    {
        Interlocked.Increment(ref total);
        Count(method, 1);
    }

    public static bool IsRefusal(HttpStatusCode status) => (int)status is 307 or 308 or (>= 400 and < 500 and not 408);

    public static bool WasNotSent(Exception error) =>
        error
            is HttpRequestException
            {
                HttpRequestError: HttpRequestError.NameResolutionError
                    or HttpRequestError.ConnectionError
                    or HttpRequestError.SecureConnectionError
            };

    public void Answered(HttpMethod method, HttpStatusCode status)
    {
        if (IsRefusal(status))
        {
            LastRefusal = (int)status < 400 ? LastRefusal : new Refusal(status, EffectRequests.Modifies(method));
            Refused(method);
        }
    }

    public void Failed(HttpMethod method, Exception error)
    {
        if (WasNotSent(error))
        {
            Refused(method);
        }
    }

    public void Refused(HttpMethod method) => Count(method, -1);

    private void Count(HttpMethod method, int change)
    {
        Interlocked.Add(ref unrefused, change);
        Interlocked.Add(ref unrefusedWrites, method == HttpMethod.Get || method == HttpMethod.Head ? 0 : change);
    }

    public sealed record Refusal(HttpStatusCode Status, bool IsOfWrite);
}
