using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Sagas.Erasure;

/// <summary>
/// A submission in the outbox or among the dead letters. Its content is stored, but it has no run and no labels by which erasure could find it.
/// </summary>
internal sealed record UnacceptedSubmission(string? Requester, string? BusinessScope, IReadOnlyList<string>? Labels)
{
    private static readonly Sql IsUnaccepted = $"""
        m.message_type = 'run.submit.v1' AND m.group_id IS NOT NULL
        AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = m.group_id)
        AND NOT EXISTS (SELECT 1 FROM coordination.run_join j WHERE j.run_id = m.group_id)
        AND NOT EXISTS (SELECT 1 FROM coordination.erasure e WHERE e.id = m.group_id)
        """;

    /// <summary>Selects the columns <c>group_id</c>, <c>meta</c> and <c>body</c>.</summary>
    public static Sql Where(Sql condition) =>
        $"""
            SELECT group_id, meta, body FROM coordination.outbox m WHERE {condition} AND {IsUnaccepted}
            UNION ALL SELECT group_id, meta, body FROM coordination.dead_letter m WHERE {condition} AND {IsUnaccepted}
            """;

    public static string TenantOf(Row row) =>
        MessageMeta.Read(row.TextOrNull("meta")).Headers?.GetValueOrDefault(EnvelopeHeaders.Tenant) ?? Envelope.DefaultTenant;

    /// <summary>Returns null for an unreadable body.</summary>
    public static UnacceptedSubmission? Read(Row row)
    {
        try
        {
            return JsonSerializer.Deserialize<UnacceptedSubmission>(row.Bytes("body"), JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
