using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Operations;

/// <summary>The body of a webhook: a Standard Webhooks payload that is also a valid message for Slack's incoming webhooks.</summary>
internal sealed record NotificationBody(string Type, DateTimeOffset Timestamp, NotificationData Data, string Text)
{
    private const int MaxTextLength = 500;

    // The text quotes users and models. Slack must neither format it nor fetch the addresses in it.
    public bool Mrkdwn { get; }

    [JsonPropertyName("unfurl_links")]
    public bool UnfurlLinks { get; }

    [JsonPropertyName("unfurl_media")]
    public bool UnfurlMedia { get; }

    public static string Of(PlannedNotification planned, MonitorOptions options, DateTimeOffset now)
    {
        var item = planned.Item;
        var link = options.Notices.PageAddress is { } page ? page.AbsoluteUri.TrimEnd('/') + item.Href : null;
        var data = new NotificationData(
            planned.Alert.Id,
            item.Kind,
            item.Severity,
            Truncate(item.Title),
            item.Detail is { } detail ? Truncate(detail) : null,
            item.Count,
            item.Since,
            item.Until,
            link ?? item.Href,
            planned.Receiver,
            planned.Number,
            options.EnvironmentName,
            item.Assignee,
            item.Team
        );
        var isReminder = planned.Number > 0;
        var environment = string.IsNullOrEmpty(data.Environment) ? "" : $"[{data.Environment}] ";
        string?[] lines = [$"{environment}{(isReminder ? "Reminder: " : "")}{data.Title}", data.Detail, link];
        var text = string.Join('\n', lines.OfType<string>().Select(EscapeForSlack));
        return JsonSerializer.Serialize(
            new NotificationBody(isReminder ? "attention.reminder" : "attention.needed", now, data, text),
            MonitorJson.Options
        );
    }

    public static string Truncate(string text) => text.Length > MaxTextLength ? text[..MaxTextLength] + "…" : text;

    /// <summary>Escapes Slack's three control characters, which form mentions and disguised links, and keeps the value on one line.</summary>
    private static string EscapeForSlack(string value) =>
        value
            .ReplaceLineEndings(" ")
            .Replace("&", "&amp;", StringComparison.Ordinal)
            .Replace("<", "&lt;", StringComparison.Ordinal)
            .Replace(">", "&gt;", StringComparison.Ordinal);
}

/// <summary>The item that needs attention. <c>Matter</c> is the same in all notifications about that item.</summary>
internal sealed record NotificationData(
    Guid Matter,
    string Kind,
    string Severity,
    string Title,
    string? Detail,
    int Count,
    DateTimeOffset Since,
    DateTimeOffset? Until,
    string Link,
    string To,
    int Reminder,
    string? Environment,
    string? Assignee,
    string? Team
);
