using System.Security.Cryptography;
using System.Text;

namespace Coordination.Operations;

/// <summary>What has changed about what needs a person, and who is to hear of it now.</summary>
/// <param name="Opened">Has come up.</param>
/// <param name="Ongoing">Still needs a person, and was last written down a while ago.</param>
/// <param name="Resolved">Needs nobody any more.</param>
/// <param name="Notifications">Messages to write.</param>
internal sealed record AlertPlan(
    IReadOnlyList<Attention> Opened,
    IReadOnlyList<Guid> Ongoing,
    IReadOnlyList<Guid> Resolved,
    IReadOnlyList<PlannedNotification> Notifications
);

/// <summary>A message to write: about what, to whom, and which one it is. Number: 0 is the first.</summary>
internal sealed record PlannedNotification(Alert Alert, Attention Item, string Receiver, int Number);

/// <summary>
/// Who hears of what needs a person, and when:
/// <list type="number">
/// <item>only receivers whose filters match, who form the item's own line;</item>
/// <item>the first in line when it has needed one for a while, each next one later if it still does;</item>
/// <item>whoever was told again after an hour, two, four, up to once a day;</item>
/// <item>of what one should only know (severity <c>warn</c>) and of a spend alert the first in line alone, once;</item>
/// <item>nobody twice at a time: while a message has not arrived no other about the same alert is written.</item>
/// </list>
/// Pure.
/// </summary>
internal static class AlertRules
{
    /// <summary>So long must something be gone before it counts as a new alert: counts and connections come and go.</summary>
    public static readonly TimeSpan OverAfter = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan WrittenEvery = TimeSpan.FromSeconds(30);

    /// <summary>What something is about, as it is kept.</summary>
    public static string TopicOf(Attention item) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(item.Topic)));

    public static AlertPlan Decide(
        IReadOnlyList<Attention> attention,
        IReadOnlyList<Alert> alerts,
        IReadOnlyList<LastNotification> told,
        NoticeOptions options,
        DateTimeOffset now
    )
    {
        // That somebody does not hear is on the page: he would not hear of it.
        var needed = attention
            .Where(item => item.Kind != AttentionKind.Notice)
            .DistinctBy(TopicOf, StringComparer.Ordinal)
            .ToDictionary(TopicOf, StringComparer.Ordinal);
        var known = alerts.Select(alert => alert.Topic).ToHashSet(StringComparer.Ordinal);
        var last = told.ToDictionary(notice => (notice.MatterId, notice.Receiver));
        return new AlertPlan(
            [.. needed.Where(item => !known.Contains(item.Key)).Select(item => item.Value)],
            [.. alerts.Where(alert => needed.ContainsKey(alert.Topic) && now - alert.LastSeenAt >= WrittenEvery).Select(alert => alert.Id)],
            [.. alerts.Where(alert => !needed.ContainsKey(alert.Topic) && now - alert.LastSeenAt >= OverAfter).Select(alert => alert.Id)],
            [
                .. alerts
                    .Where(alert => needed.ContainsKey(alert.Topic))
                    .SelectMany(alert =>
                        options
                            .Line.Where(receiver => Wants(receiver, needed[alert.Topic]))
                            .Select(
                                (receiver, place) =>
                                    (
                                        receiver.Name,
                                        Number: NumberOf(
                                            now - alert.SeenAt,
                                            place,
                                            needed[alert.Topic].Severity == "warn" || AttentionKind.IsSpendAlert(needed[alert.Topic].Kind),
                                            last.GetValueOrDefault((alert.Id, receiver.Name)),
                                            options,
                                            now
                                        )
                                    )
                            )
                            .Where(due => due.Number is not null)
                            .Select(due => new PlannedNotification(alert, needed[alert.Topic], due.Name, due.Number!.Value))
                    ),
            ]
        );
    }

    private static bool Wants(NoticeReceiver receiver, Attention item) =>
        Allows(receiver.Kinds, item.Kind) && Allows(receiver.Assignees, item.Assignee) && Allows(receiver.Teams, item.Team);

    private static bool Allows(IList<string> filter, string? value) => filter.Count == 0 || (value is not null && filter.Contains(value));

    /// <summary>The number of the message that is due; null: none is.</summary>
    private static int? NumberOf(
        TimeSpan stands,
        int place,
        bool onlyToKnow,
        LastNotification? last,
        NoticeOptions options,
        DateTimeOffset now
    ) =>
        onlyToKnow && (place > 0 || last is not null) ? null
        : last is null ? (stands >= options.After + place * options.NextAfter ? 0 : null)
        : last.Status == "waiting" ? null
        : now - (last.SettledAt ?? last.CreatedAt) >= Doubled(options.RemindAfter, last.Number, TimeSpan.FromDays(1)) ? last.Number + 1
        : null;

    // A configured interval that is longer than the cap stays as it is.
    private static TimeSpan Doubled(TimeSpan first, int times, TimeSpan cap) => Backoff.After(times, first, first > cap ? first : cap);
}
