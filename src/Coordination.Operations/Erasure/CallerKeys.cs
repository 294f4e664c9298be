using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The HTTP API stores a caller's conversation under a prefix and the caller's key. An erasure by that key must find it.</summary>
internal static class CallerKeys
{
    private const string Mark = "http:";
    private const int DigestLength = 32;

    /// <summary>Reads the installation's key for run ids and prefixes, which never changes.</summary>
    public static async Task<byte[]> SecretAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            $"SELECT value FROM coordination.monitor_secret WHERE name = 'mcp-run-id'",
            row => Encoding.UTF8.GetBytes(row.Text("value")),
            cancellationToken
        )
            is [var secret]
            ? secret
            : throw new InvalidOperationException("The table monitor_secret has lost its row 'mcp-run-id'. Restore it from a backup.");

    /// <summary>The digest is keyed, so that a caller of an entry with shared keys cannot compute another caller's prefix.</summary>
    public static string PrefixOf(string requester, byte[] secret)
    {
        var owner = JsonSerializer.SerializeToUtf8Bytes(new[] { "conversation", requester });
        return $"{Mark}{Convert.ToHexStringLower(HMACSHA256.HashData(secret, owner), 0, DigestLength / 2)}:";
    }

    /// <summary>Returns the stored keys of all callers' conversations with this key, including deleted ones whose runs remain.</summary>
    public static async Task<IReadOnlyList<string>> StoredAsync(
        IUnitOfWorkFactory units,
        string agentType,
        string key,
        CancellationToken cancellationToken
    )
    {
        var suffix = $":{key}";
        var live = await units.QueryAsync(
            $"""
            SELECT DISTINCT key FROM coordination.conversation
            WHERE agent_type = {agentType} AND team = '' AND substr(key, 1, 5) = {Mark} AND substr(key, 38) = {suffix}
            """,
            row => row.Text("key"),
            cancellationToken
        );
        var deleted = await units.QueryAsync(
            $"""
            SELECT DISTINCT r.requester, d.key_digest FROM coordination.conversation_tombstone d JOIN coordination.run r ON r.run_id = d.run_id
            WHERE substr(r.requester, 1, 4) = 'http' AND d.key_digest IS NOT NULL
            """,
            row => (Requester: row.Text("requester"), Digest: row.Id("key_digest")),
            cancellationToken
        );
        var secret = deleted.Count == 0 ? [] : await SecretAsync(units, cancellationToken);
        var ofDeleted =
            from one in deleted
            let stored = PrefixOf(one.Requester, secret) + key
            where TurnIdentity.KeyOf(agentType, stored) == one.Digest
            select stored;
        return [.. live.Union(ofDeleted, StringComparer.Ordinal)];
    }
}
