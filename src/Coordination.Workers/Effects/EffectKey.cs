using System.Text;

namespace Coordination.Workers;

/// <summary>
/// Derives the idempotency key of an effect: base32(sha256(tenant, run, step, tool, scope...)). Every part is prefixed with its length in bytes, so
/// separators inside the parts cannot make two different intents collide.
/// </summary>
internal static class EffectKey
{
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

    public static string Of(string tenant, Guid runId, string stepId, string tool, ReadOnlySpan<string> scope)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(tool);
        var parts = new HashedParts();
        parts.Add(tenant);
        parts.Add(runId.ToString("D"));
        parts.Add(stepId);
        parts.Add(tool);
        foreach (var part in scope)
        {
            parts.Add(part ?? throw new ArgumentException("A scope part is null; leave it out or name the missing fact.", nameof(scope)));
        }

        return Base32(parts.Sha256());
    }

    private static string Base32(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder((bytes.Length * 8 + 4) / 5);
        int buffer = 0,
            bits = 0;
        foreach (var b in bytes)
        {
            buffer = (buffer << 8) | b;
            bits += 8;
            while (bits >= 5)
            {
                bits -= 5;
                text.Append(Alphabet[(buffer >> bits) & 31]);
            }

            buffer &= (1 << bits) - 1;
        }

        if (bits > 0)
        {
            text.Append(Alphabet[(buffer << (5 - bits)) & 31]);
        }

        return text.ToString();
    }
}
