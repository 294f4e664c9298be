namespace TicketTriage.Tickets;

/// <summary>The part of a file that should be one ticket.</summary>
/// <param name="Line">Where it begins, from 1.</param>
/// <param name="Item">Its position in a JSON document, from 1; null for a line of JSON Lines.</param>
/// <param name="Fault">Set where the document breaks off.</param>
internal sealed record TicketRecord(int Line, int? Item, ReadOnlyMemory<byte> Json, string? Fault = null);

/// <summary>
/// Splits a file into records: the lines of JSON Lines, or the items of a JSON array. It only matches brackets, because a JSON parser would give up on the whole
/// array for one bad item, such as Python's <c>NaN</c>.
/// </summary>
internal static class TicketRecords
{
    private static ReadOnlySpan<byte> Blanks => " \t\r\n"u8;

    /// <param name="text">UTF-8 without a byte order mark. Its line ends are changed in place.</param>
    public static List<TicketRecord> In(Memory<byte> text)
    {
        ReplaceLoneCarriageReturns(text.Span);
        return IsDocument(text.Span) ? Items(text) : Lines(text);
    }

    // JSON allows no raw CR inside a string, so no value changes.
    private static void ReplaceLoneCarriageReturns(Span<byte> text)
    {
        var beforeLineFeed = false;
        for (var i = text.Length - 1; i >= 0; i--)
        {
            beforeLineFeed = text[i] == '\n' || (beforeLineFeed && text[i] == '\r');
            if (text[i] == '\r' && !beforeLineFeed)
            {
                text[i] = (byte)'\n';
            }
        }
    }

    // An array, or pretty-printed objects, perhaps below a comment or a Markdown fence. A first line such as "[export]" is one bad line of JSON Lines.
    private static bool IsDocument(ReadOnlySpan<byte> text)
    {
        text = text.TrimStart(Blanks);
        while (text is [not ((byte)'[' or (byte)'{'), ..] && text.IndexOf((byte)'\n') is >= 0 and var end)
        {
            text = text[end..].TrimStart(Blanks);
        }

        if (text is not [var first, .. var rest])
        {
            return false;
        }

        var standsAlone = rest.TrimStart(" \t\r"u8).StartsWith((byte)'\n');
        var next = rest.TrimStart(Blanks) is [var one, ..] ? (char)one : default;
        return first == '[' ? standsAlone || next is '{' or ']' : first == '{' && standsAlone && next == '"';
    }

    private static List<TicketRecord> Lines(ReadOnlyMemory<byte> text)
    {
        var records = new List<TicketRecord>();
        var number = 0;
        foreach (var range in text.Span.Split((byte)'\n'))
        {
            number++;
            if (text[range].Trim(Blanks) is { IsEmpty: false } line)
            {
                records.Add(new TicketRecord(number, null, line));
            }
        }

        return records;
    }

    private static List<TicketRecord> Items(ReadOnlyMemory<byte> text)
    {
        var records = new List<TicketRecord>();
        var (line, items, openArrays) = (1, 0, 0);
        while (text.Span is [var first, ..])
        {
            var length = 1;
            if (first is (byte)'[' or (byte)']')
            {
                openArrays += first == '[' ? 1 : -1;
            }
            else if (first != ',' && !Blanks.Contains(first))
            {
                int? item = openArrays > 0 || first == '{' ? ++items : null;
                if (LengthOfValue(text.Span, openArrays > 0) is not { } whole)
                {
                    return [.. records, new(line, item, default, "it is never closed, so the rest of the file cannot be read")];
                }

                length = whole;
                records.Add(new TicketRecord(line, item, text[..length]));
            }

            line += text.Span[..length].Count((byte)'\n');
            text = text[length..];
        }

        return openArrays > 0 ? [.. records, new(line, null, default, "the array is never closed, so the file may be cut off")] : records;
    }

    // An object ends at its closing brace, or is never closed (null). Anything else ends with its line or its item.
    private static int? LengthOfValue(ReadOnlySpan<byte> text, bool inArray)
    {
        var (isObject, depth, inString) = (text[0] == '{', 0, false);
        for (var i = 0; i < text.Length; i++)
        {
            switch ((char)text[i])
            {
                case '\n' when !isObject:
                case ',' or ']' when !isObject && inArray && !inString:
                    return i;
                case '\n':
                    inString = false;
                    break;
                case '\\' when inString:
                    i++;
                    break;
                case '"':
                    inString = !inString;
                    break;
                case '{' when !inString:
                    depth++;
                    break;
                case '}' when isObject && !inString && --depth == 0:
                    return i + 1;
            }
        }

        return isObject ? null : text.Length;
    }
}
