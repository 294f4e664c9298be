using System.Net.Http.Headers;

namespace Coordination.Workers;

/// <summary>
/// Add this handler, innermost, to the <see cref="HttpClient"/> of an agent's calls: <c>.AddHttpMessageHandler(() => new EffectHttpHandler())</c>.
/// Inside an effect's call it sends the effect key as <c>Idempotency-Key</c> (or as the <see cref="EffectTool.KeyHeader"/>), records
/// <c>Retry-After</c>, and does not resend a failed request: SDKs retry on their own, but only the effect may retry. Outside effects it does nothing.
/// </summary>
public sealed class EffectHttpHandler : DelegatingHandler
{
    /// <summary>The default name of the idempotency key header (draft-ietf-httpapi-idempotency-key-header).</summary>
    public const string KeyHeader = "Idempotency-Key";

    private const int MaxErrorBody = 256 * 1024;

    /// <summary>Creates a handler whose inner handler is set later, for example by an HTTP client factory.</summary>
    public EffectHttpHandler() { }

    /// <summary>Creates a handler around an inner handler, for a chain built by hand.</summary>
    public EffectHttpHandler(HttpMessageHandler inner)
        : base(inner) { }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (EffectScope.Current is not { } scope)
        {
            return await base.SendAsync(request, cancellationToken);
        }

        var what = $"{request.Method} {request.RequestUri}";
        if (scope.FailureOf(what) is { } before)
        {
            return before.Error is { } thrown
                ? throw new HttpRequestException(
                    $"{what} already failed in this call and was not sent again: the effect controls retries.",
                    thrown
                )
                : new HttpResponseMessage(before.Status) { RequestMessage = request, Content = ContentOf(before) };
        }

        if (request.Method != HttpMethod.Get && request.Method != HttpMethod.Head && !request.Headers.Contains(scope.KeyHeader))
        {
            request.Headers.Add(scope.KeyHeader, scope.KeyOf(what));
        }

        scope.ThrowIfLost();
        scope.Sent(request.Method);
        scope.Handled.Sending(request.Method);

        try
        {
            var response = await base.SendAsync(request, cancellationToken);
            scope.Received(response);
            scope.Handled.Answered(request.Method, response.StatusCode);
            if ((int)response.StatusCode is 408 or 425 or 429 or >= 500)
            {
                var failed = new FailedRequest(response.StatusCode, Taken(response.Headers), null);
                scope.Failed(what, failed with { Body = await BodyAsync(response, cancellationToken) });
            }

            return response;
        }
        catch (Exception error)
        {
            // This includes an SDK's own timeout, after which the SDK would retry.
            scope.Failed(what, new FailedRequest(default, null, error));
            scope.Handled.Failed(request.Method, error);
            throw;
        }
    }

    /// <summary>Buffers an error's body, so that the SDK reads the provider's error code on its own retries, too.</summary>
    private static async Task<(byte[], MediaTypeHeaderValue?)?> BodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.Content.Headers.ContentLength > MaxErrorBody)
        {
            return null;
        }

        try
        {
            await response.Content.LoadIntoBufferAsync(MaxErrorBody, cancellationToken);
            return (await response.Content.ReadAsByteArrayAsync(cancellationToken), response.Content.Headers.ContentType);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            // The body is partly consumed. The status alone still says how the request ended.
            response.Content = null;
            return null;
        }
    }

    private static ByteArrayContent? ContentOf(FailedRequest failed) =>
        failed.Body is var (bytes, type) ? new ByteArrayContent(bytes) { Headers = { ContentType = type } } : null;

    /// <summary>Removes <c>Retry-After</c> from the response and returns it. The effect honors it; an SDK would sleep inside the call.</summary>
    private static TimeSpan? Taken(HttpResponseHeaders headers)
    {
        var hint = RetryAfterHints.Of(headers);
        RetryAfterHints.Remove(headers);
        return hint;
    }
}
