using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.Client;

/// <summary>
/// Hashes a sequence of parts. Each part is prefixed with its length in bytes (4 bytes, big-endian), so different sequences never have the same encoding. A null part has
/// the length -1.
/// </summary>
internal sealed class HashedParts(int size = 512)
{
    private readonly ArrayBufferWriter<byte> bytes = new(size);

    public void Add(string? part)
    {
        if (part is null)
        {
            Length(-1);
            return;
        }

        Length(Encoding.UTF8.GetByteCount(part));
        Encoding.UTF8.GetBytes(part, bytes);
    }

    public void Add(byte[]? part)
    {
        Length(part?.Length ?? -1);
        bytes.Write(part);
    }

    public byte[] Sha256() => SHA256.HashData(bytes.WrittenSpan);

    private void Length(int length)
    {
        BinaryPrimitives.WriteInt32BigEndian(bytes.GetSpan(sizeof(int)), length);
        bytes.Advance(sizeof(int));
    }
}
