using Spectre.Console;
using TicketTriage.Agents;
using TicketTriage.Outside;
using TicketTriage.Tickets;

namespace TicketTriage.Running;

/// <summary>The closing table: every way a ticket can end, how often it happened, and what it means.</summary>
public static class Report
{
    public static Table Of(IReadOnlyList<RunInfo?> runs, Audit audit)
    {
        var table = new Table { Border = TableBorder.Ascii2 };
        table.AddColumn("Run").AddColumn("Ticket").AddColumn(new TableColumn("Count").RightAligned()).AddColumn("What it means");
        foreach (var (status, result, meaning) in Endings)
        {
            var count = runs.Count(run => run is { IsTerminal: true } && (StatusOf(run), ResultOf(run)) == (status, result));
            if (count > 0)
            {
                table.AddRow(status, result, $"{count}", meaning);
            }
        }

        var open = runs.Count(run => run is not { IsTerminal: true });
        if (open > 0)
        {
            table.AddRow("not ended", "", $"{open}", "start again with the same options to resume");
        }

        table.AddEmptyRow();
        table.AddRow(
            "refunds",
            "",
            $"{audit.Refunds}",
            $"{Money.Show(audit.RefundedCents)} in refunds.jsonl, {audit.DuplicateRefunds} duplicates"
        );
        table.AddRow("holds", "", $"{audit.OpenHolds}", "funds still on hold without a refund");
        table.AddRow("mails", "", $"{audit.Mails}", "in mail/");
        return table;
    }

    /// <summary>Why runs were not accepted, each reason once.</summary>
    public static IEnumerable<string> Rejections(IEnumerable<(Ticket Ticket, RunInfo? Run)> runs) =>
        runs.Where(run => run.Run is { Status: "rejected" })
            .GroupBy(run => run.Run!.Reason)
            .Select(group =>
                group.Key == ReasonCode.IdempotencyConflict
                    ? $"{group.Count()} tickets were submitted before with other content, for example {group.First().Ticket.Id}: use --data-set or --data."
                    : $"{group.Count()} tickets were rejected ({group.Key}), for example {group.First().Ticket.Id}: {group.First().Run!.Problems}"
            );

    private const string Compensated = "failed, compensated";

    private static readonly (string Status, string Result, string Meaning)[] Endings =
    [
        ("completed", nameof(TicketResult.Refunded), "within policy and nothing suspicious: refunded"),
        ("completed", nameof(TicketResult.RefundedElsewhere), "a second ticket about an order that was already refunded"),
        ("completed", nameof(TicketResult.Declined), "outside policy, or a fraud pattern"),
        ("completed", nameof(TicketResult.HandedToPerson), "escalated for manual review"),
        ("completed", nameof(TicketResult.Answered), "no refund requested"),
        ("completed", "", "all steps completed"),
        ("partial", "", "only the reply failed: the email address is invalid"),
        (Compensated, "", "the card account is closed: the hold was released"),
        ("failed", "", "a step failed and there was nothing to compensate"),
        ("expired", "", "the deadline passed"),
        ("cancelled", "", "cancelled by a person"),
        ("rejected", "", "not accepted; the reason is above"),
    ];

    private static string StatusOf(RunInfo run) => run is { Status: "failed", Compensated.Count: > 0 } ? Compensated : run.Status;

    private static string ResultOf(RunInfo run)
    {
        var reply = run.Status == "completed" ? run.Outputs.GetValueOrDefault("reply") : default;
        var known = reply.ValueKind == System.Text.Json.JsonValueKind.Object && reply.TryGetProperty("result", out var result);
        return known && Enum.TryParse<TicketResult>(reply.GetProperty("result").GetString(), ignoreCase: true, out var ticket)
            ? ticket.ToString()
            : "";
    }
}
