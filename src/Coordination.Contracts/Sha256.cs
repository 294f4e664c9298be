using System.Security.Cryptography;

namespace Coordination.Contracts;

internal static class Sha256
{
    /// <summary>Returns the hash in lowercase hexadecimal digits.</summary>
    public static string Hex(byte[] bytes)
    {
#if NET
        return Convert.ToHexStringLower(SHA256.HashData(bytes));
#else
        using var sha = SHA256.Create();
        return string.Concat(sha.ComputeHash(bytes).Select(b => b.ToString("x2", System.Globalization.CultureInfo.InvariantCulture)));
#endif
    }
}
