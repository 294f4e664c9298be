using System.Collections.Concurrent;
using System.Security.Cryptography;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Consensus;

/// <summary>A voter's public key. It is read once: reading it costs more than checking a signature.</summary>
internal sealed class VoterKey
{
    private const string P256 = "1.2.840.10045.3.1.7";
    private const int MaxKept = 1_000;
    private static readonly ConcurrentDictionary<string, VoterKey> Kept = new(StringComparer.Ordinal);
    private readonly Lock gate = new();
    private readonly ECDsa key;

    private VoterKey(ECDsa key) => this.key = key;

    /// <summary>Null when the text is no key of P-256.</summary>
    public static VoterKey? Of(string pem)
    {
        if (Kept.TryGetValue(pem, out var known))
            return known;
        // They may be in use: the garbage collector frees them.
        if (Kept.Count >= MaxKept)
            Kept.Clear();
        return Read(pem) is { } read ? Kept.GetOrAdd(pem, new VoterKey(read)) : null;
    }

    public bool HasSigned(CastVote vote)
    {
        lock (gate)
            return VoteSignature.IsSigned(vote, key);
    }

    private static ECDsa? Read(string pem)
    {
        var read = ECDsa.Create();
        try
        {
            read.ImportFromPem(pem);
            if (read.ExportParameters(includePrivateParameters: false).Curve.Oid.Value == P256)
                return read;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            // No key: said by the caller, who knows whose.
        }
        read.Dispose();
        return null;
    }
}
