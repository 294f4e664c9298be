using System.Security.Cryptography;
using System.Text;

namespace Coordination.Client;

/// <summary>Derives a run id from another run's id. The result is the same for every caller, every time.</summary>
internal static class DerivedRun
{
    /// <param name="runId">The original run.</param>
    /// <param name="name">A name that is unique among the runs derived from the original run.</param>
    public static Guid IdOf(Guid runId, string name)
    {
        Span<byte> id = stackalloc byte[16];
        SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16).CopyTo(id);
        // Copy the timestamp prefix of the version 7 id, so that both runs are close together in every index.
        Span<byte> origin = stackalloc byte[16];
        runId.TryWriteBytes(origin, bigEndian: true, out _);
        origin[..6].CopyTo(id);
        id[6] = (byte)((id[6] & 0x0F) | 0x70);
        id[8] = (byte)((id[8] & 0x3F) | 0x80);
        return new Guid(id, bigEndian: true);
    }
}
