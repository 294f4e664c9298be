using System.Net;

namespace Coordination.Workers;

/// <summary>A response's body that reports its end. A client whose body breaks off has lost the answer, and may send the request again.</summary>
internal sealed class WatchedBody : HttpContent
{
    private readonly HttpContent inner;
    private readonly Action<bool> ended;

    /// <param name="inner">The body.</param>
    /// <param name="ended">Gets true when the body has been read or disposed, and false when reading fails. Only the first report counts.</param>
    public WatchedBody(HttpContent inner, Action<bool> ended)
    {
        (this.inner, this.ended) = (inner, ended);
        foreach (var (name, values) in inner.Headers.NonValidated)
        {
            Headers.TryAddWithoutValidation(name, values);
        }
    }

    protected override Stream CreateContentReadStream(CancellationToken cancellationToken) =>
        new WatchedStream(inner.ReadAsStream(cancellationToken), ended);

    protected override Task<Stream> CreateContentReadStreamAsync() => CreateContentReadStreamAsync(CancellationToken.None);

    protected override async Task<Stream> CreateContentReadStreamAsync(CancellationToken cancellationToken) =>
        new WatchedStream(await inner.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false), ended);

    protected override void SerializeToStream(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
        CreateContentReadStream(cancellationToken).CopyTo(stream);

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        var isWhole = false;
        try
        {
            await inner.CopyToAsync(stream, context, cancellationToken).ConfigureAwait(false);
            isWhole = true;
        }
        finally
        {
            ended(isWhole);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = inner.Headers.ContentLength ?? 0;
        return inner.Headers.ContentLength is not null;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            ended(true);
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    private sealed class WatchedStream(Stream inner, Action<bool> ended) : Stream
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

        public override int Read(byte[] buffer, int offset, int count)
        {
            try
            {
                return Received(inner.Read(buffer, offset, count), count);
            }
            catch
            {
                ended(false);
                throw;
            }
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                return Received(await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false), buffer.Length);
            }
            catch
            {
                ended(false);
                throw;
            }
        }

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                ended(true);
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        private int Received(int count, int wanted)
        {
            if (count == 0 && wanted > 0)
            {
                ended(true);
            }

            return count;
        }
    }
}
