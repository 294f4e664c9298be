using System.Net.Http.Headers;

namespace Coordination.Workers;

/// <summary>
/// Add this handler, innermost, to the <see cref="HttpClient"/> of an agent's calls: <c>.AddHttpMessageHandler(() => new EffectHttpHandler())</c>.
/// Inside an effect's call it gives each modifying request an idempotency key that is the same in every call, as <c>Idempotency-Key</c> or as the
/// <see cref="EffectTool.KeyHeader"/>. It records <c>Retry-After</c>, and does not resend a request: SDKs retry on their own, but only the effect may retry.
/// Outside effects it does nothing.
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
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        ScopeOf(request) is { } scope
            ? GuardAsync(scope, request, () => base.SendAsync(request, cancellationToken), cancellationToken)
            : base.SendAsync(request, cancellationToken);

    /// <inheritdoc/>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var scope = ScopeOf(request);
        if (scope?.Guard is not { IsStrict: true })
        {
            // Under older defaults a key here would renumber the keys of the call's asynchronous requests.
            scope?.Guard?.NoteUnkeyed(request);
            return base.Send(request, cancellationToken);
        }

        return GuardAsync(scope, request, () => Task.FromResult(base.Send(request, cancellationToken)), cancellationToken)
            .GetAwaiter()
            .GetResult();
    }

    /// <summary>Returns null outside a call, and below another handler of this type.</summary>
    private static EffectScope? ScopeOf(HttpRequestMessage request) =>
        EffectScope.Current is { } scope && scope.Guard?.Handled(request) is null ? scope : null;

    private static async Task<HttpResponseMessage> GuardAsync(
        EffectScope scope,
        HttpRequestMessage request,
        Func<Task<HttpResponseMessage>> send,
        CancellationToken cancellationToken
    )
    {
        var what = $"{request.Method} {request.RequestUri}";
        var modifies = EffectRequests.Modifies(request.Method);
        var isMatched = modifies && scope.Guard is { IsStrict: true };
        var needsKey = modifies && !isMatched && !request.Headers.Contains(scope.KeyHeader);
        var body =
            modifies && scope.KeysByBody
                ? await new RequestBodies().HashAsync(request.Content, isThorough: true).ConfigureAwait(false)
                : null;
        if (!isMatched && scope.FailureOf(what + body) is { } before)
        {
            return Again(what, request, before);
        }

        var key =
            !needsKey ? null
            : !scope.KeysByBody ? scope.KeyOf(what)
            : body is null ? null
            : $"{scope.Key}-{Digest.Of(what + body)[..11]}";
        var admission = scope.Guard is null ? null : await scope.Guard.AdmitInHandlerAsync(request, key).ConfigureAwait(false);
        if (admission is (var original, IsWithheld: true))
        {
            return original.Failure is { } failure ? Again(what, request, failure) : throw EffectRequests.Withheld(original);
        }

        if (key is not null && !request.Headers.Contains(scope.KeyHeader))
        {
            request.Headers.Add(scope.KeyHeader, key);
        }

        var admitted = admission?.Request;
        EffectRequests.Handling(admitted);
        scope.ThrowIfLost();
        scope.Sent(request.Method);
        scope.Handled.Sending(request.Method);
        HttpResponseMessage response;
        try
        {
            response = await send().ConfigureAwait(false);
            scope.Received(response);
            scope.Handled.Answered(request.Method, response.StatusCode);
            if ((int)response.StatusCode is 408 or 425 or 429 or >= 500)
            {
                var failed = new FailedRequest(response.StatusCode, Taken(response.Headers), null);
                Failed(failed with { Body = await BodyAsync(response, cancellationToken).ConfigureAwait(false) });
            }
        }
        catch (Exception error)
        {
            // This includes an SDK's own timeout, after which the SDK would retry.
            Failed(new FailedRequest(default, null, error));
            scope.Handled.Failed(request.Method, error);
            Ended(null, SentRequests.WasNotSent(error));
            throw;
        }

        Ended(response, wasNotSent: false);
        return response;

        void Failed(FailedRequest how)
        {
            scope.Failed(what + body, how);
            admitted?.Failure = how;
            admitted?.FailedAt = OutgoingRequest.HostOf(request);
        }

        void Ended(HttpResponseMessage? answer, bool wasNotSent)
        {
            if (admitted is not null)
            {
                scope.Guard!.Ended(admitted, answer, wasNotSent);
            }
        }
    }

    /// <summary>Repeats the failure of a request, instead of sending it again.</summary>
    private static HttpResponseMessage Again(string what, HttpRequestMessage request, FailedRequest before) =>
        before.Error is { } thrown
            ? throw new HttpRequestException(
                $"{what} already failed in this call and was not sent again: the effect controls retries.",
                thrown
            )
            : new HttpResponseMessage(before.Status) { RequestMessage = request, Content = ContentOf(before) };

    /// <summary>Buffers an error's body, so that the SDK reads the provider's error code on its own retries, too.</summary>
    private static async Task<(byte[], MediaTypeHeaderValue?)?> BodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.Content.Headers.ContentLength > MaxErrorBody)
        {
            return null;
        }

        try
        {
            await response.Content.LoadIntoBufferAsync(MaxErrorBody, cancellationToken).ConfigureAwait(false);
            return (
                await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false),
                response.Content.Headers.ContentType
            );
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
