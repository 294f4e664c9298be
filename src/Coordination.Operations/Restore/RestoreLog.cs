using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The audit entries of the unfinished restore. Each commits with its change, so they are all the state that a repeated command needs.</summary>
internal sealed class RestoreLog(IReadOnlyList<RestoreLog.Entry> entries)
{
    public const string Reason = "restore from a backup";

    /// <summary>The restore's own stop; null if no restore is in progress.</summary>
    public Guid? StopId => entries.LastOrDefault(entry => entry.Kind == AuditKind.RestoreBegin)?.After?.GetGuid();

    public DateTimeOffset? BegunAt => entries is [var first, ..] ? first.At : null;

    /// <summary>The name of the file with which the latest <c>restore begin</c> completed.</summary>
    public string? Applied =>
        entries.LastOrDefault(entry => entry.Kind is AuditKind.RestoreBegin or AuditKind.RestoreApply)
            is { Kind: AuditKind.RestoreApply } last
            ? last.Target
            : null;

    /// <summary>The runs that the restore or an operator has cancelled since the restore began.</summary>
    public IEnumerable<Guid> Cancelled =>
        entries.Where(entry => entry.Kind == AuditKind.RunCancel).Select(entry => entry.RunId).OfType<Guid>().Distinct();

    public IEnumerable<AttemptKey> Skipped =>
        entries
            .Where(entry => entry.Kind == AuditKind.RestoreSkip)
            .Select(entry => entry.After?.Deserialize<AttemptKey>())
            .OfType<AttemptKey>()
            .Distinct();

    /// <summary>The audit targets of the schedules whose latest pause is the restore's.</summary>
    public IEnumerable<string> OwnPauses =>
        entries
            .Where(entry => entry.Kind is AuditKind.SchedulePause or AuditKind.ScheduleResume)
            .GroupBy(entry => entry.Target, StringComparer.Ordinal)
            .Where(changes => changes.Last() is { Kind: AuditKind.SchedulePause, Note: Reason })
            .Select(changes => changes.Key);

    public static async Task<RestoreLog> ReadAsync(IUnitOfWorkFactory units, CancellationToken ct)
    {
        string[] kinds =
        [
            AuditKind.RestoreBegin,
            AuditKind.RestoreApply,
            AuditKind.RestoreSkip,
            AuditKind.RunCancel,
            AuditKind.SchedulePause,
            AuditKind.ScheduleResume,
        ];
        return new(
            await units.QueryAsync(
                $"""
                SELECT kind, target, run_id, reason, after, at FROM coordination.monitor_audit WHERE outcome = 'done' AND kind {kinds:in}
                  AND id >= (SELECT min(id) FROM coordination.monitor_audit WHERE kind = {AuditKind.RestoreBegin}
                    AND id > (SELECT COALESCE(max(id), 0) FROM coordination.monitor_audit WHERE kind = {AuditKind.RestoreFinish} AND outcome = 'done'))
                ORDER BY id
                """,
                row => new Entry(
                    row.Text("kind"),
                    row.Text("target"),
                    row.IdOrNull("run_id"),
                    row.TextOrNull("reason"),
                    row.JsonOrNull("after"),
                    row.Time("at")
                ),
                ct
            )
        );
    }

    internal sealed record Entry(string Kind, string Target, Guid? RunId, string? Note, JsonElement? After, DateTimeOffset At);
}
