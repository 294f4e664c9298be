using System.Buffers;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>Writes short-lived JSON into a buffer that each thread reuses. A new buffer grows by 4 kB for any but the smallest value.</summary>
internal sealed class ScratchJson : IDisposable
{
    private const int LargestKept = 64 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? spare;

    private readonly ArrayBufferWriter<byte> buffer = spare ?? new();

    public ScratchJson()
    {
        spare = null;
        Writer = new Utf8JsonWriter(buffer);
    }

    public Utf8JsonWriter Writer { get; }

    /// <summary>Returns what has been written, which is valid until this object is disposed.</summary>
    public ReadOnlySpan<byte> Flush()
    {
        Writer.Flush();
        return buffer.WrittenSpan;
    }

    public void Dispose()
    {
        Writer.Dispose();
        buffer.Clear();
        spare = buffer.Capacity <= LargestKept ? buffer : null;
    }
}
