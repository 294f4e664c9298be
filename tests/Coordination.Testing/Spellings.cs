using System.Security.Cryptography;
using System.Text;

namespace Coordination.Testing;

/// <summary>Two spellings of one name. Up to 0.3, a process with ICU hashed both as the composed one, and a process without ICU did not.</summary>
public static class Spellings
{
    public const string Composed = "Jos\u00E9";
    public const string Decomposed = "Jose\u0301";

    /// <summary>Hashes canonical JSON with the name in the given spelling.</summary>
    public static string Hash(byte[] canonical, string spelling, string insteadOf = Composed) =>
        Convert.ToHexStringLower(
            SHA256.HashData(
                Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(canonical).Replace(insteadOf, spelling, StringComparison.Ordinal))
            )
        );
}
