using System.Net;

namespace Coordination.Workers;

/// <summary>
/// Keeps the end of a model's HTTP response while its SDK reads it. SDKs drop the details of errors, and most cannot read an error that arrives with HTTP 200
/// or as the last event of a stream.
/// </summary>
internal sealed class ResponseTail
{
    private const int Size = 16 * 1024;

    private readonly Lock gate = new();
    private readonly List<byte> bytes = [];

    private ResponseTail(HttpResponseMessage response)
    {
        Status = response.StatusCode;
        ShouldRetry =
            response.Headers.TryGetValues("x-should-retry", out var values) && bool.TryParse(values.First(), out var said) ? said
            : Status == HttpStatusCode.Conflict ? true
            : null;
    }

    public HttpStatusCode Status { get; }

    /// <summary>Whether OpenAI's and Anthropic's clients would retry this error; null where they follow the usual rules of HTTP.</summary>
    public bool? ShouldRetry { get; }

    /// <summary>Whether half a surrogate pair was replaced.</summary>
    public bool HadHalfPair { get; private set; }

    public string Text
    {
        get
        {
            lock (gate)
            {
                return System.Text.Encoding.UTF8.GetString([.. bytes]);
            }
        }
    }

    /// <summary>Replaces the response's content with one that passes it on, except for halves of surrogate pairs, on which an SDK would fail.</summary>
    public static ResponseTail Of(HttpResponseMessage response)
    {
        if (response.Content is not ObservedContent observed)
        {
            response.Content = observed = new ObservedContent(response.Content, new ResponseTail(response));
        }

        return observed.Tail;
    }

    private int Keep(ReadOnlySpan<byte> read)
    {
        lock (gate)
        {
            bytes.AddRange(read[Math.Max(0, read.Length - Size)..]);
            if (bytes.Count > 2 * Size)
            {
                bytes.RemoveRange(0, bytes.Count - Size);
            }
        }

        return read.Length;
    }

    private sealed class ObservedContent : HttpContent
    {
        private readonly HttpContent inner;

        public ObservedContent(HttpContent inner, ResponseTail tail)
        {
            (this.inner, Tail) = (inner, tail);
            foreach (var (name, values) in inner.Headers.NonValidated)
            {
                Headers.TryAddWithoutValidation(name, values);
            }
        }

        public ResponseTail Tail { get; }

        /// <summary>Binary streams have checksums.</summary>
        private bool IsJson =>
            Headers.ContentEncoding.Count == 0
            && Headers.ContentType?.MediaType is { } type
            && (
                type.EndsWith("json", StringComparison.OrdinalIgnoreCase)
                || type.Equals("text/event-stream", StringComparison.OrdinalIgnoreCase)
            );

        protected override Stream CreateContentReadStream(CancellationToken cancellationToken) =>
            new ObservedStream(inner.ReadAsStream(cancellationToken), Tail, IsJson);

        protected override Task<Stream> CreateContentReadStreamAsync() => CreateContentReadStreamAsync(CancellationToken.None);

        protected override async Task<Stream> CreateContentReadStreamAsync(CancellationToken cancellationToken) =>
            new ObservedStream(await inner.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false), Tail, IsJson);

        protected override void SerializeToStream(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
            CreateContentReadStream(cancellationToken).CopyTo(stream);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            var source = await CreateContentReadStreamAsync(cancellationToken).ConfigureAwait(false);
            await source.CopyToAsync(stream, cancellationToken).ConfigureAwait(false);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                inner.Dispose();
            }

            base.Dispose(disposing);
        }
    }

    private sealed class ObservedStream(Stream inner, ResponseTail tail, bool isJson) : Stream
    {
        private readonly byte[] received = new byte[4096];

        // The bytes from start to ready can be read, and those up to end wait for the rest of an escape.
        private int start;
        private int ready;
        private int end;
        private bool hasEnded;

        public override bool CanRead => inner.CanRead;
        public override bool CanSeek => false;
        public override bool CanWrite => false;
        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            while (start == ready && !hasEnded)
            {
                Received(inner.Read(Room().Span));
            }

            return Take(buffer.AsSpan(offset, count));
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (start == ready && !hasEnded)
            {
                Received(await inner.ReadAsync(Room(), cancellationToken).ConfigureAwait(false));
            }

            return Take(buffer.Span);
        }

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

        private Memory<byte> Room()
        {
            received.AsSpan(ready..end).CopyTo(received);
            (start, ready, end) = (0, 0, end - ready);
            return received.AsMemory(end);
        }

        private void Received(int count)
        {
            (end, hasEnded) = (end + count, count == 0);
            var json = received.AsSpan(0, end);
            var replacements = json.Count(BadCharacters.Escape);
            ready = isJson ? BadCharacters.ReplaceEscapes(json, keepsNul: true, isWhole: hasEnded) : end;
            tail.HadHalfPair |= json.Count(BadCharacters.Escape) > replacements;
        }

        private int Take(Span<byte> buffer)
        {
            var taken = received.AsSpan(start, Math.Min(buffer.Length, ready - start));
            taken.CopyTo(buffer);
            start += taken.Length;
            return tail.Keep(taken);
        }
    }
}
