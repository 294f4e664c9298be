using System.Text;

namespace TicketTriage.Tickets;

/// <summary>A line that is not a ticket.</summary>
/// <param name="Number">From 1.</param>
public sealed record BadLine(int Number, string Fault);

/// <summary>What a ticket file holds: its good lines, and why the others are none.</summary>
public sealed record TicketFile(IReadOnlyList<Ticket> Tickets, IReadOnlyList<BadLine> BadLines)
{
    /// <summary>The most bytes that one ticket may take; a longer one is reported and skipped.</summary>
    public const int MaxLineBytes = 64 * 1024;

    private const int MaxFileBytes = 64 * 1024 * 1024;

    /// <summary>Reads JSON Lines or a JSON array: LF, CRLF or CR; UTF-8 with or without a byte order mark, UTF-16 with one.</summary>
    /// <param name="dataSet">Put before the ids of tickets and behind those of orders, so that two files may use the same ones; null: nothing.</param>
    /// <exception cref="InvalidDataException">The file is too large.</exception>
    public static async Task<TicketFile> ReadAsync(Stream stream, string? dataSet, CancellationToken cancellationToken)
    {
        var tickets = new List<Ticket>();
        var badLines = new List<BadLine>();
        var firstLineOf = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var record in TicketRecords.In(InUtf8(await ContentAsync(stream, cancellationToken))))
        {
            if (record.Fault is not null)
            {
                Refuse(record, record.Fault);
            }
            else if (record.Json.Length > MaxLineBytes)
            {
                Refuse(record, $"the {Noun(record)} is longer than {MaxLineBytes:N0} bytes");
            }
            else if (!TicketLine.TryParse(record.Json, Noun(record), out var ticket, out var fault))
            {
                Refuse(record, fault);
            }
            else if (!firstLineOf.TryAdd(ticket.Id, record.Line))
            {
                Refuse(record, $"ticket {ticket.Id} is already on line {firstLineOf[ticket.Id]}");
            }
            else
            {
                tickets.Add(dataSet is null ? ticket : Apart(ticket, dataSet));
            }
        }

        return new TicketFile(tickets, badLines);

        // A whole array may stand on one line.
        void Refuse(TicketRecord record, string fault) =>
            badLines.Add(new BadLine(record.Line, record.Item is { } item ? $"item {item}: {fault}" : fault));

        static string Noun(TicketRecord record) => record.Item is null ? "line" : "item";
    }

    // A pipe has no length and may never end, so the loop counts the bytes.
    private static async Task<byte[]> ContentAsync(Stream stream, CancellationToken cancellationToken)
    {
        using var content = new MemoryStream();
        var block = new byte[64 * 1024];
        while (await stream.ReadAsync(block, cancellationToken) is > 0 and var count)
        {
            if (content.Length + count > MaxFileBytes)
            {
                throw new InvalidDataException(
                    $"{(stream as FileStream)?.Name ?? "The file"} is larger than the limit of {MaxFileBytes >> 20} MB."
                );
            }

            await content.WriteAsync(block.AsMemory(0, count), cancellationToken);
        }

        return content.ToArray();
    }

    // Windows PowerShell writes UTF-16.
    private static Memory<byte> InUtf8(byte[] content)
    {
        var utf8 = content switch
        {
            [0xFF, 0xFE, ..] => Encoding.Convert(Encoding.Unicode, Encoding.UTF8, content),
            [0xFE, 0xFF, ..] => Encoding.Convert(Encoding.BigEndianUnicode, Encoding.UTF8, content),
            _ => content,
        };
        return utf8.AsMemory(utf8.AsSpan().StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0);
    }

    private static Ticket Apart(Ticket ticket, string dataSet) =>
        ticket with
        {
            Id = $"{dataSet}/{ticket.Id}",
            Order = ticket.Order is { } order ? order with { Id = $"{order.Id}/{dataSet}" } : null,
        };
}
