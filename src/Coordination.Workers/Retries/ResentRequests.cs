using System.Net;

namespace Coordination.Workers;

/// <summary>Notices when a retry handler or an SDK sends a write again inside a call that must happen at most once. It reports the first such request.</summary>
internal sealed class ResentRequests(Action<HttpRequestMessage> report)
{
    private readonly Lock gate = new();
    private readonly Dictionary<(HttpMethod, Uri?), (HttpRequestMessage Request, HttpStatusCode? Status)> last = [];
    private bool hasReported;

    public void Sending(HttpRequestMessage request)
    {
        if (request.Method == HttpMethod.Get || request.Method == HttpMethod.Head)
        {
            return;
        }

        lock (gate)
        {
            // Another request without an answer may be a parallel one with other content.
            var mayHaveActed =
                last.TryGetValue((request.Method, request.RequestUri), out var before)
                && (before.Status is null ? before.Request == request : (int)before.Status is 408 or >= 500);
            last[(request.Method, request.RequestUri)] = (request, null);
            if (!mayHaveActed || hasReported)
            {
                return;
            }

            hasReported = true;
        }

        report(request);
    }

    public void Answered(HttpRequestMessage request, HttpStatusCode status)
    {
        lock (gate)
        {
            last[(request.Method, request.RequestUri)] = (request, status);
        }
    }
}
