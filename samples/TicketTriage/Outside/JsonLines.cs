using System.Text.Json;

namespace TicketTriage.Outside;

/// <summary>Reads JSON lines that our own programs wrote.</summary>
public static class JsonLines
{
    private const int MaxFileBytes = 128 * 1024 * 1024;

    /// <summary>Returns a buffer for the rest of the file.</summary>
    /// <exception cref="InvalidDataException">The file is too large.</exception>
    public static byte[] BufferFor(FileStream file) =>
        file.Length <= MaxFileBytes
            ? new byte[file.Length - file.Position]
            : throw new InvalidDataException(
                $"{file.Name} is larger than the limit of {MaxFileBytes >> 20} MB; move it away to start over."
            );

    /// <exception cref="InvalidDataException">A line is not a <typeparamref name="TLine"/>; names the file.</exception>
    public static IEnumerable<TLine> Read<TLine>(ReadOnlyMemory<byte> bytes, string path)
    {
        while (bytes.Length > 0)
        {
            var end = bytes.Span.IndexOf((byte)'\n');
            var line = end < 0 ? bytes : bytes[..end];
            bytes = end < 0 ? default : bytes[(end + 1)..];
            if (!line.Span.Trim(" \t\r"u8).IsEmpty)
            {
                yield return Parse<TLine>(line, path);
            }
        }
    }

    private static TLine Parse<TLine>(ReadOnlyMemory<byte> line, string path)
    {
        try
        {
            return JsonSerializer.Deserialize<TLine>(line.Span, JsonSerializerOptions.Web) ?? throw new JsonException();
        }
        catch (JsonException fault)
        {
            throw new InvalidDataException($"{path} holds a line this program did not write; move the file away to start over.", fault);
        }
    }
}
