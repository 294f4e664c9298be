using System.Buffers;
using System.Runtime.CompilerServices;

namespace Coordination.Mcp;

/// <summary>Splits a stream into lines in bounded memory.</summary>
internal static class LineReader
{
    private const int Edge = 512;

    /// <summary>A longer line is taken to be endless.</summary>
    private const long MaxSkippedBytes = 256 << 20;

    /// <summary>Yields each line. Of a line above the limit it yields only the start and the end, where a JSON-RPC message has its id.</summary>
    /// <exception cref="ServerFault">A line does not end.</exception>
    public static async IAsyncEnumerable<(byte[] Bytes, bool IsOversized)> ReadAsync(
        Stream stream,
        int limit,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var (block, line, length) = (new byte[64 * 1024], new ArrayBufferWriter<byte>(), 0L);
        while (await stream.ReadAsync(block, cancellationToken) is > 0 and var read)
        {
            for (var start = 0; start < read; )
            {
                var newline = Array.IndexOf(block, (byte)'\n', start, read - start);
                var end = newline < 0 ? read : newline;
                line.Write(block.AsSpan(start..end));
                length += end - start;
                start = end + 1;
                if (length > MaxSkippedBytes)
                {
                    throw ServerFault.Oversized(limit);
                }

                if (length > limit && line.WrittenCount > 2 * Edge)
                {
                    byte[] edges = [.. line.WrittenSpan[..Edge], .. line.WrittenSpan[^Edge..]];
                    line.ResetWrittenCount();
                    line.Write(edges);
                }

                if (newline >= 0)
                {
                    yield return (line.WrittenSpan.ToArray(), length > limit);
                    line.ResetWrittenCount();
                    length = 0;
                }
            }
        }

        if (length > 0)
        {
            yield return (line.WrittenSpan.ToArray(), length > limit);
        }
    }
}
