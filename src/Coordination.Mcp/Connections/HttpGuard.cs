using System.Net;

namespace Coordination.Mcp;

/// <summary>Tells the current <see cref="Exchange"/> what became of its HTTP request, and limits the size of responses.</summary>
internal sealed class HttpGuard(Uri endpoint, int limit)
    : DelegatingHandler(
        new SocketsHttpHandler
        {
            // A redirect would take our headers to a server that nobody has reviewed.
            AllowAutoRedirect = false,
            UseProxy = !endpoint.IsLoopback,
            // Shorter than servers' keep-alive times. A call on a connection that the server is just closing has an unknown outcome.
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(1),
        }
    )
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        EffectRequests.Exempt(request);
        var exchange = Exchange.Current;
        // A GET resumes the response to a request that was accepted earlier, so its failure says nothing about that request.
        var sender = request.Method == HttpMethod.Post ? exchange : null;
        sender?.Sending();
        sender?.Status = null;
        // The SDK ends a session with a request that it never cancels.
        using var timeout = request.Method == HttpMethod.Delete ? new CancellationTokenSource(TimeSpan.FromSeconds(2)) : null;
        HttpResponseMessage response;
        try
        {
            response = await base.SendAsync(request, timeout?.Token ?? cancellationToken);
        }
        catch (HttpRequestException error)
            when (error.HttpRequestError
                    is HttpRequestError.NameResolutionError
                        or HttpRequestError.ConnectionError
                        or HttpRequestError.SecureConnectionError
            )
        {
            sender?.NotAccepted();
            throw;
        }

        if (sender is not null && !response.IsSuccessStatusCode)
        {
            (sender.Status, sender.RetryAfter) = (response.StatusCode, RetryAfterHints.Of(response.Headers));
            sender.HadSession = request.Headers.Contains("Mcp-Session-Id");
            if ((int)response.StatusCode is >= 400 and < 500 && response.StatusCode != HttpStatusCode.RequestTimeout)
            {
                sender.NotAccepted();
            }
        }

        var content = new StreamContent(new LimitedStream(await response.Content.ReadAsStreamAsync(cancellationToken), limit, exchange));
        content.Headers.ContentType = response.Content.Headers.ContentType;
        response.Content = content;
        return response;
    }

    private sealed class LimitedStream(Stream inner, int limit, Exchange? exchange) : Stream
    {
        private long total;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => total;
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count) => Counted(inner.Read(buffer, offset, count));

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Counted(await inner.ReadAsync(buffer, cancellationToken));

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        private int Counted(int read)
        {
            if ((total += read) <= limit)
            {
                return read;
            }

            // The SDK swallows some errors of the stream.
            var fault = ServerFault.Oversized(limit);
            exchange?.Fail(fault);
            throw fault;
        }
    }
}
