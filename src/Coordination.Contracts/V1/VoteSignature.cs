using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.Contracts.V1;

/// <summary>
/// Signs votes, so that they can be verified independently of the broker that delivered them. It uses ECDSA P-256 with SHA-256 over every
/// member of the vote except the signature. Each member is encoded as its length in bytes, a colon and its UTF-8 text, and an absent member
/// as <c>-</c>. The signature is Base64, either of the two concatenated numbers (IEEE P1363) or of DER, which OpenSSL and most languages
/// produce.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class VoteSignature
{
    /// <summary>Returns the bytes that are signed.</summary>
    public static byte[] Payload(CastVote vote)
    {
        var text = new StringBuilder();
        Add(text, "coordination.vote.v1");
        Add(text, vote.BallotId.ToString("D"));
        Add(text, vote.VoteId.ToString("D"));
        Add(text, vote.Round.ToString(CultureInfo.InvariantCulture));
        Add(text, vote.Voter);
        Add(text, vote.Choice);
        Add(text, vote.Confidence?.ToString("R", CultureInfo.InvariantCulture));
        Add(text, vote.Rationale);
        Add(text, vote.Evidence is null ? null : vote.Evidence.Count.ToString(CultureInfo.InvariantCulture));
        foreach (var reference in vote.Evidence ?? [])
        {
            Add(text, reference);
        }

        Add(text, vote.Veto is null ? null : "veto");
        Add(text, vote.Veto?.Reason);
        Add(text, vote.Veto?.Evidence);
        Add(text, vote.QuestionHash);
        Add(text, vote.Model);
        Add(text, vote.PromptHash);
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>Returns a copy of the vote with its signature.</summary>
    public static CastVote Sign(CastVote vote, ECDsa privateKey) =>
        vote with
        {
            Signature = Convert.ToBase64String(privateKey.SignData(Payload(vote), HashAlgorithmName.SHA256)),
        };

    /// <summary>Returns whether the vote has a valid signature of this key over exactly its content.</summary>
    public static bool IsSigned(CastVote vote, ECDsa publicKey)
    {
        if (vote.Signature is not { Length: > 0 and <= 200 } signature)
        {
            return false;
        }

        try
        {
            var bytes = Convert.FromBase64String(signature);
            return publicKey.VerifyData(Payload(vote), bytes.Length == 2 * Half ? bytes : FromDer(bytes), HashAlgorithmName.SHA256);
        }
        catch (Exception e) when (e is FormatException or CryptographicException)
        {
            return false;
        }
    }

    /// <summary>
    /// Converts a DER SEQUENCE of two INTEGERs. DER omits a number's leading zeros, and adds a zero byte if its first bit is set.
    /// </summary>
    private static byte[] FromDer(byte[] der)
    {
        var plain = new byte[2 * Half];
        if (der.Length < 2 || der[0] != 0x30 || der[1] != der.Length - 2)
        {
            return [];
        }

        var at = 2;
        for (var number = 1; number <= 2; number++)
        {
            if (at + 2 > der.Length || der[at] != 0x02 || at + 2 + der[at + 1] > der.Length)
            {
                return [];
            }

            var (first, length) = (at + 2, (int)der[at + 1]);
            at = first + length;
            while (length > 1 && der[first] == 0)
            {
                (first, length) = (first + 1, length - 1);
            }

            if (length > Half)
            {
                return [];
            }

            Array.Copy(der, first, plain, (number * Half) - length, length);
        }

        return at == der.Length ? plain : [];
    }

    // Bytes of a number of P-256.
    private const int Half = 32;

    private static void Add(StringBuilder text, string? value)
    {
        if (value is null)
        {
            text.Append('-');
            return;
        }

        text.Append(Encoding.UTF8.GetByteCount(value).ToString(CultureInfo.InvariantCulture)).Append(':').Append(value);
    }
}
