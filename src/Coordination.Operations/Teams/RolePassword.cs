using System.Security.Cryptography;
using System.Text;

namespace Coordination.Operations;

/// <summary>A role's password as an SQL literal.</summary>
/// <param name="password">The password.</param>
/// <param name="plain">Sends the password itself, for servers that refuse verifiers. The server may log it.</param>
internal sealed class RolePassword(string password, bool plain)
{
    public string Literal { get; } = plain ? Escaped(password) : $"'{Verifier(password)}'";

    /// <summary>Escapes all but letters and digits, so that the literal is also safe inside a dollar-quoted block.</summary>
    private static string Escaped(string password) =>
        $"E'{string.Concat(password.EnumerateRunes().Select(rune => rune.IsAscii && Rune.IsLetterOrDigit(rune) ? $"{rune}" : $"\\U{rune.Value:X8}"))}'";

    /// <summary>Computes the SCRAM verifier that PostgreSQL stores (RFC 5802, RFC 7677).</summary>
    private static string Verifier(string password)
    {
        const int Rounds = 4_096;
        var salt = RandomNumberGenerator.GetBytes(16);
        var salted = Rfc2898DeriveBytes.Pbkdf2(password, salt, Rounds, HashAlgorithmName.SHA256, 32);
        var client = SHA256.HashData(HMACSHA256.HashData(salted, Encoding.UTF8.GetBytes("Client Key")));
        var server = HMACSHA256.HashData(salted, Encoding.UTF8.GetBytes("Server Key"));
        return $"SCRAM-SHA-256${Rounds}:{Convert.ToBase64String(salt)}${Convert.ToBase64String(client)}:{Convert.ToBase64String(server)}";
    }
}
