using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Where a JSON object has a list, in bytes. Pure.</summary>
/// <param name="Inside">All that stands between its brackets.</param>
/// <param name="Items">Each item.</param>
internal sealed record ListPlace(Range Inside, List<Range> Items)
{
    /// <summary>Finds the last member of this name; null if its value is no list, or the bytes are no JSON object.</summary>
    public static ListPlace? In(ReadOnlySpan<byte> json, string member)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = UntrustedJson.MaxDepth });
        ListPlace? found = null;
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var isWanted = reader.ValueTextEquals(member);
                reader.Read();
                if (isWanted)
                {
                    found = reader.TokenType == JsonTokenType.StartArray ? Read(ref reader) : null;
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

    private static ListPlace Read(ref Utf8JsonReader reader)
    {
        var start = (int)reader.BytesConsumed;
        List<Range> items = [];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            var first = (int)reader.TokenStartIndex;
            reader.Skip();
            items.Add(first..(int)reader.BytesConsumed);
        }

        return new(start..(int)reader.TokenStartIndex, items);
    }
}
