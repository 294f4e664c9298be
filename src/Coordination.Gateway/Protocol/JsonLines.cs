using System.Net.Sockets;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Threading.Channels;

namespace Coordination.Gateway;

/// <summary>One JSON value per line, in both directions of a socket. A line of the program may announce bytes that follow it.</summary>
internal sealed class JsonLines : IAsyncDisposable
{
    private const int MaxLineBytes = 64 * 1024 * 1024;
    private const int UsualBytes = 64 * 1024;

    // Deeper than the engine allows, so that a deep value fails its step and not the connection.
    private const int MaxDepth = 4_096;
    private static readonly TimeSpan FlushTime = TimeSpan.FromSeconds(2);
    private static readonly JsonSerializerOptions Writing = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = MaxDepth,
    };

    private readonly NetworkStream stream;
    private readonly Channel<byte[]> outgoing = Channel.CreateUnbounded<byte[]>(new() { SingleReader = true });
    private readonly Task writing;
    private byte[] buffer = new byte[UsualBytes];
    private int start;
    private int end;

    public JsonLines(Socket socket)
    {
        socket.NoDelay = true;
        stream = new NetworkStream(socket, ownsSocket: true);
        writing = Detached.Run(WriteAsync);
    }

    /// <summary>Queues a message. It never blocks, because a frozen program does not read.</summary>
    public void Send(JsonObject message) =>
        outgoing.Writer.TryWrite([.. JsonSerializer.SerializeToUtf8Bytes(message, Writing), (byte)'\n']);

    /// <summary>Returns the next message, or null at the end of the stream.</summary>
    /// <exception cref="JsonException">The line is no JSON, or too long.</exception>
    public async Task<JsonElement?> ReadAsync(CancellationToken cancellationToken)
    {
        var searched = 0;
        int length;
        while ((length = buffer.AsSpan(start + searched, end - start - searched).IndexOf((byte)'\n')) < 0)
        {
            searched = end - start;
            MakeRoom();
            var read = await stream.ReadAsync(buffer.AsMemory(end), cancellationToken);
            if (read == 0)
            {
                return null;
            }

            end += read;
        }

        var line = buffer.AsSpan(start, searched + length);
        start += line.Length + 1;
        return JsonElement.Parse(line, new JsonDocumentOptions { MaxDepth = MaxDepth });
    }

    /// <summary>Returns the bytes that follow the last line, which has announced them.</summary>
    /// <exception cref="JsonException">They are too many.</exception>
    /// <exception cref="EndOfStreamException">The stream has ended before them.</exception>
    public async Task<byte[]> ReadBytesAsync(int count)
    {
        if (count is < 0 or > MaxLineBytes)
        {
            throw new JsonException($"A body must have at most {MaxLineBytes:N0} bytes.");
        }

        var bytes = GC.AllocateUninitializedArray<byte>(count);
        var buffered = Math.Min(count, end - start);
        buffer.AsSpan(start, buffered).CopyTo(bytes);
        start += buffered;
        await stream.ReadExactlyAsync(bytes.AsMemory(buffered));
        return bytes;
    }

    /// <summary>Sends what is queued, and closes the socket.</summary>
    public async ValueTask DisposeAsync()
    {
        outgoing.Writer.TryComplete();
        await writing.WaitAsync(FlushTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stream.DisposeAsync();
    }

    private void MakeRoom()
    {
        var unread = end - start;
        if (unread >= MaxLineBytes)
        {
            throw new JsonException($"A line has more than {MaxLineBytes:N0} bytes.");
        }

        if (unread == 0 || end == buffer.Length)
        {
            var size = Math.Max(UsualBytes, 2 * unread);
            var next = size == buffer.Length ? buffer : new byte[size];
            buffer.AsSpan(start, unread).CopyTo(next);
            (buffer, start, end) = (next, 0, unread);
        }
    }

    private async Task WriteAsync()
    {
        try
        {
            // The lines that are already queued share one system call, and wake the program once.
            var buffered = new BufferedStream(stream, UsualBytes);
            while (await outgoing.Reader.WaitToReadAsync())
            {
                while (outgoing.Reader.TryRead(out var line))
                {
                    await buffered.WriteAsync(line);
                }

                await buffered.FlushAsync();
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or NotSupportedException)
        {
            // The reader reports the loss.
            outgoing.Writer.TryComplete();
        }
    }
}
