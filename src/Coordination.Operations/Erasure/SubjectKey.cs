using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Replaces the subject of an erasure with a keyed hash, because operations and the audit log are kept forever.</summary>
internal sealed class SubjectKey(byte[] key)
{
    /// <summary>Derives the key from a secret that backups of earlier releases have too, so that exported ids match after a restore.</summary>
    public static async Task<SubjectKey> ReadAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            $"SELECT value FROM coordination.monitor_secret WHERE name = 'mcp-run-id'",
            row => row.Text("value"),
            cancellationToken
        )
            is [var secret]
            ? new(HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(secret), 32, info: [.. "erasure"u8]))
            : throw new InvalidOperationException("The table monitor_secret has lost its row 'mcp-run-id'. Restore it from a backup.");

    public Guid IdOf(RecordName record) => new(Hash<string[]>([record.Tenant, record.Name]).AsSpan(0, 16), bigEndian: true);

    /// <summary>Returns the request without its query and its record's name, and without the subjects in its reason.</summary>
    public OperationRequest Conceal(OperationRequest request, IEnumerable<string> subjects) =>
        request with
        {
            Original = request,
            KeyedHash = Convert.ToHexStringLower(Hash(request)),
            Reason = request.Reason is { } reason ? Redact(reason, subjects) : null,
            Select = request.Select is { } select
                ? new() { Query = $"hmac:{Convert.ToHexStringLower(Hash(select.Query))}", AsOf = select.AsOf }
                : null,
            Targets = request.Targets is [{ Record: { } name, Tenant: { } tenant } target]
                ? [target with { Record = $"hmac:{IdOf(new(tenant, name))}" }]
                : request.Targets,
        };

    /// <summary>Replaces whole words only, so that erasing customer 17 leaves "ticket 1789" readable.</summary>
    public static string Redact(string reason, IEnumerable<string> subjects)
    {
        var named = subjects
            .Where(subject => !string.IsNullOrWhiteSpace(subject) && reason.Contains(subject, StringComparison.OrdinalIgnoreCase))
            .OrderByDescending(subject => subject.Length)
            .Select(Regex.Escape)
            .ToList();
        return named.Count == 0
            ? reason
            : Regex.Replace(
                reason,
                $"(?<![a-z0-9])(?:{string.Join('|', named)})(?![a-z0-9])",
                $"[{Erased.Text}]",
                RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
                TimeSpan.FromSeconds(5)
            );
    }

    private byte[] Hash<T>(T value) => HMACSHA256.HashData(key, JsonSerializer.SerializeToUtf8Bytes(value, MonitorJson.Options));
}
