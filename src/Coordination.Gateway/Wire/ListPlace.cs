using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Where a JSON object has a list, in bytes. The JSON is valid only if each item, and the rest without the items, is valid too. Pure.</summary>
/// <param name="Inside">All that stands between its brackets.</param>
/// <param name="Items">Each item.</param>
internal sealed record ListPlace(Range Inside, List<Range> Items)
{
    private static readonly JsonReaderOptions Options = new() { MaxDepth = UntrustedJson.MaxDepth };

    /// <summary>Finds the last member of this name; null if its value is no list, or the bytes are no JSON object.</summary>
    /// <param name="json">The object.</param>
    /// <param name="member">The name.</param>
    /// <param name="expected">The items that the list probably has. One that stands at its position is compared instead of parsed.</param>
    public static ListPlace? In(ReadOnlySpan<byte> json, string member, params ReadOnlySpan<WireMessage> expected)
    {
        var reader = new Utf8JsonReader(json, Options);
        var (offset, found) = (0, (ListPlace?)null);
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var isWanted = reader.ValueTextEquals(member);
                reader.Read();
                found = isWanted ? null : found;
                if (isWanted && reader.TokenType == JsonTokenType.StartArray)
                {
                    found = Read(json, offset + (int)reader.BytesConsumed, expected);
                    offset = found.Inside.End.Value;
                    reader = new Utf8JsonReader(json[offset..], isFinalBlock: true, reader.CurrentState);
                }

                reader.Skip();
            }

            return found;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Returns the JSON with other items in the list.</summary>
    public byte[] Replace(ReadOnlySpan<byte> json, ReadOnlySpan<byte> items) => [.. json[..Inside.Start], .. items, .. json[Inside.End..]];

    private static ListPlace Read(ReadOnlySpan<byte> json, int start, ReadOnlySpan<WireMessage> expected)
    {
        List<Range> items = [];
        var at = AfterSpace(json, start);
        while (json[at..] is not [(byte)']', ..])
        {
            if (items.Count > 0)
            {
                at = json[at..] is [(byte)',', ..] ? AfterSpace(json, at + 1) : throw new JsonException();
            }

            var end = at + LengthOfItem(json[at..], items.Count < expected.Length ? expected[items.Count].Utf8 : []);
            items.Add(at..end);
            at = AfterSpace(json, end);
        }

        return new(start..at, items);
    }

    private static int LengthOfItem(ReadOnlySpan<byte> rest, ReadOnlySpan<byte> expected)
    {
        // Unlike a number, an object cannot be the start of a longer value.
        if (expected is [(byte)'{', ..] && rest.StartsWith(expected))
        {
            return expected.Length;
        }

        var reader = new Utf8JsonReader(rest, Options);
        if (!reader.Read())
        {
            throw new JsonException();
        }

        reader.Skip();
        return (int)reader.BytesConsumed;
    }

    private static int AfterSpace(ReadOnlySpan<byte> json, int at) => json.Length - json[at..].TrimStart(" \t\r\n"u8).Length;
}
