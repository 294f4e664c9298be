using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace TicketTriage.Tickets;

/// <summary>Turns one line or array item into a ticket, or says in a sentence why it is none. Members it does not know are passed over.</summary>
public static partial class TicketLine
{
    public const int MaxIdLength = 64;
    public const int MaxBodyLength = 20_000;

    /// <param name="noun">What a fault calls the JSON: "line" or "item".</param>
    public static bool TryParse(
        ReadOnlyMemory<byte> line,
        string noun,
        [NotNullWhen(true)] out Ticket? ticket,
        [NotNullWhen(false)] out string? fault
    )
    {
        (ticket, fault) = (null, null);
        try
        {
            using var document = JsonDocument.Parse(line, new JsonDocumentOptions { AllowTrailingCommas = true });
            var json = document.RootElement;
            Require(json.ValueKind == JsonValueKind.Object, $"the {noun} is not a JSON object");
            ticket = new Ticket(
                Text(json, "id", MaxIdLength),
                Text(json, "customer", 320),
                Text(json, "subject", 500, mayBeEmpty: true),
                Text(json, "body", MaxBodyLength, mayBeEmpty: true),
                Moment(json, "receivedAt"),
                Order(Member(json, "order")),
                (int)Number(json, "chargebacks", int.MaxValue)
            );
            return true;
        }
        catch (JsonException broken)
        {
            var below = broken.LineNumber > 0 ? $" of its line {broken.LineNumber + 1}" : "";
            fault = $"the {noun} is not JSON (near byte {broken.BytePositionInLine + 1}{below})";
        }
        catch (Fault wrong)
        {
            fault = wrong.Message;
        }
        catch (InvalidOperationException)
        {
            fault = "a string is not valid Unicode";
        }

        return false;
    }

    private static Order? Order(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Null)
        {
            return null;
        }

        Require(json.ValueKind == JsonValueKind.Object, "\"order\" must be an object or null");
        var delivered = Member(json, "deliveredAt", "order.");
        return new Order(
            Text(json, "id", MaxIdLength, at: "order."),
            Number(json, "amountCents", 100_000_000_00, "order."),
            delivered.ValueKind == JsonValueKind.Null ? null : Moment(json, "deliveredAt", "order.")
        );
    }

    private static JsonElement Member(JsonElement json, string name, string at = "")
    {
        Require(json.TryGetProperty(name, out var value), $"\"{at}{name}\" is missing");
        return value;
    }

    private static string Text(JsonElement json, string name, int maxLength, bool mayBeEmpty = false, string at = "")
    {
        var value = Member(json, name, at);
        Require(value.ValueKind == JsonValueKind.String, $"\"{at}{name}\" must be a string");
        var text = value.GetString()!;
        Require(mayBeEmpty || !string.IsNullOrWhiteSpace(text), $"\"{at}{name}\" is empty");
        Require(!text.Contains('\0', StringComparison.Ordinal), $"\"{at}{name}\" contains U+0000, which the database cannot store");
        Require(text.Length <= maxLength, $"\"{at}{name}\" has {text.Length:N0} characters; at most {maxLength:N0} are allowed");
        // What mail programs leave of control characters tells nobody anything, and takes six bytes each.
        return string.Concat(text.Select(c => char.IsControl(c) && c is not ('\t' or '\n' or '\r') ? ' ' : c));
    }

    private static long Number(JsonElement json, string name, long max, string at = "")
    {
        var value = Member(json, name, at);
        var text = value.ValueKind == JsonValueKind.String ? value.GetString()!.Trim() : value.GetRawText();
        Require(
            !ThousandsOrDecimals().IsMatch(text),
            $"\"{at}{name}\" is ambiguous: in {text} the separator may mark thousands or decimals; write digits only"
        );
        // Exact: 4990.0 and 4.99e3 are whole, and no fraction is rounded away.
        var isWhole = long.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var whole);
        Require(isWhole && whole >= 0 && whole <= max, $"\"{at}{name}\" must be a whole number from 0 to {max:N0}");
        return whole;
    }

    private static DateTimeOffset Moment(JsonElement json, string name, string at = "")
    {
        var text = Text(json, name, 40, at: at);
        Require(
            DayOrMonthFirst().Match(text) is not { Success: true } date || date.Groups["a"].Value == date.Groups["b"].Value,
            $"\"{at}{name}\" is ambiguous: in {text} the day or the month may come first; write it as 2026-03-01T09:30:00Z"
        );
        var isMoment = DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment);
        Require(isMoment, $"\"{at}{name}\" must be a date and time such as 2026-03-01T09:30:00Z");
        return moment;
    }

    [GeneratedRegex("^[1-9][0-9]{0,2}[.,][0-9]{3}$", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ThousandsOrDecimals();

    [GeneratedRegex(
        @"^\s*0?(?<a>1[0-2]|[1-9])[-./ ]+0?(?<b>1[0-2]|[1-9])[-./ ]+[0-9]{2}",
        RegexOptions.None,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex DayOrMonthFirst();

    private static void Require([DoesNotReturnIf(false)] bool condition, string fault)
    {
        if (!condition)
        {
            throw new Fault(fault);
        }
    }

    private sealed class Fault(string message) : Exception(message);
}
