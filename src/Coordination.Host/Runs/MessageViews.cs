using Coordination.Host.CommandLine;
using Coordination.Persistence;

namespace Coordination.Host.Runs;

/// <summary>A message that was sent to a run.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">Its name.</param>
/// <param name="SentAt">When it was stored.</param>
/// <param name="SentBy">The team's login; null for any other sender.</param>
/// <param name="ReadBy">The step that read or skipped it; null while it is unread.</param>
/// <param name="Problem">Why that step skipped it.</param>
/// <param name="Preview">The beginning of its payload.</param>
internal sealed record MessageRow(
    string Id,
    string Name,
    DateTimeOffset SentAt,
    string? SentBy,
    string? ReadBy,
    string? Problem,
    string Preview
);

/// <summary>The numbers of a run's messages, and some of them in the order of arrival.</summary>
internal sealed record MessageList(long Total, long Unread, long Skipped, IReadOnlyList<MessageRow> Rows);

/// <summary>Reads and prints the messages of a run.</summary>
internal static class MessageViews
{
    private const int MaxRows = 50;
    private const int PreviewLength = 60;

    /// <summary>Lists unread and skipped messages before read ones, and of each the newest. Returns null for a run without messages.</summary>
    public static async Task<MessageList?> OfAsync(IUnitOfWorkFactory units, Guid runId, CancellationToken cancellationToken)
    {
        var found = await units.QueryAsync(
            $"""
            SELECT id, name, sent_at, sent_by, read_by, problem, substr(payload, 1, {PreviewLength + 1}) AS preview, seq,
              count(*) OVER () AS total, count(read_at) OVER () AS were_read, count(problem) OVER () AS skipped
            FROM coordination.run_message WHERE run_id = {runId} ORDER BY read_at IS NOT NULL AND problem IS NULL, seq DESC
            LIMIT {MaxRows:literal}
            """,
            row =>
                (
                    Message: new MessageRow(
                        row.Text("id"),
                        row.Text("name"),
                        row.Time("sent_at"),
                        row.TextOrNull("sent_by"),
                        row.TextOrNull("read_by"),
                        row.TextOrNull("problem"),
                        Text.Bounded(row.Text("preview"), PreviewLength)
                    ),
                    Seq: row.Long("seq"),
                    Total: row.Long("total"),
                    Read: row.Long("were_read"),
                    Skipped: row.Long("skipped")
                ),
            cancellationToken
        );
        return found is [var first, ..]
            ? new MessageList(
                first.Total,
                first.Total - first.Read,
                first.Skipped,
                [.. found.OrderBy(one => one.Seq).Select(one => one.Message)]
            )
            : null;
    }

    public static void Print(MessageList messages, Output output)
    {
        var shown = messages.Rows.Count < messages.Total ? $"; {messages.Rows.Count} are shown" : "";
        output.Line($"messages     {messages.Total:N0}: {messages.Unread:N0} unread, {messages.Skipped:N0} skipped{shown}");
        var table = Output.Table("message", "name", "sent", "by", "state", "payload");
        foreach (var message in messages.Rows)
        {
            var state = message switch
            {
                { ReadBy: null } => "unread",
                { Problem: { } problem } => $"skipped by {message.ReadBy}: {Text.Bounded(problem, 500)}",
                _ => $"read by {message.ReadBy}",
            };
            table.AddTextRow(message.Id, message.Name, Output.When(message.SentAt), message.SentBy, state, message.Preview);
        }
        output.Write(table);
    }
}
