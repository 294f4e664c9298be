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

    private ResponseTail(HttpStatusCode status) => Status = status;

    public HttpStatusCode Status { get; }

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

    /// <summary>Replaces the response's content with one that passes it on unchanged.</summary>
    public static ResponseTail Of(HttpResponseMessage response)
    {
        if (response.Content is not ObservedContent observed)
        {
            response.Content = observed = new ObservedContent(response.Content, new ResponseTail(response.StatusCode));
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

        protected override Stream CreateContentReadStream(CancellationToken cancellationToken) =>
            new ObservedStream(inner.ReadAsStream(cancellationToken), Tail);

        protected override Task<Stream> CreateContentReadStreamAsync() => CreateContentReadStreamAsync(CancellationToken.None);

        protected override async Task<Stream> CreateContentReadStreamAsync(CancellationToken cancellationToken) =>
            new ObservedStream(await inner.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false), Tail);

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

    private sealed class ObservedStream(Stream inner, ResponseTail tail) : Stream
    {
        public override bool CanRead => inner.CanRead;
        public override bool CanSeek => false;
        public override bool CanWrite => false;
        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count) =>
            tail.Keep(buffer.AsSpan(offset, inner.Read(buffer, offset, count)));

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            return tail.Keep(buffer.Span[..count]);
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
    }
}
