using System.Text.Json;

namespace Coordination.Api;

/// <summary>Maps paths such as <c>tools[1].name</c> to the lines of a JSON file.</summary>
internal sealed class JsonLines
{
    private const int MaxDepth = 32;
    private readonly Dictionary<string, int> lines = new(StringComparer.Ordinal);
    private readonly byte[] json;
    private (int Offset, int Line) last = (0, 1);

    /// <exception cref="JsonException">The text is not JSON, repeats a member, or has invalid Unicode.</exception>
    public JsonLines(byte[] json)
    {
        this.json = json;
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        try
        {
            while (reader.Read())
                Walk(ref reader, "");
        }
        catch (InvalidOperationException)
        {
            throw Fault(ref reader, "The string has an unpaired surrogate.");
        }
    }

    /// <summary>Returns the line of the value or, if it is missing, of the nearest value that would contain it.</summary>
    public int LineOf(string path)
    {
        while (!lines.ContainsKey(path))
            path = path[..Math.Max(0, path.LastIndexOfAny(['.', '[']))];
        return lines[path];
    }

    private void Walk(ref Utf8JsonReader reader, string path)
    {
        lines[path] = Line(ref reader);
        if (reader.TokenType == JsonTokenType.String)
        {
            _ = reader.GetString();
        }
        else if (reader.TokenType == JsonTokenType.StartArray)
        {
            for (var index = 0; reader.Read() && reader.TokenType != JsonTokenType.EndArray; index++)
                Walk(ref reader, $"{path}[{index}]");
        }
        else if (reader.TokenType == JsonTokenType.StartObject)
        {
            var names = new HashSet<string>(StringComparer.Ordinal);
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                var name = reader.GetString()!;
                if (!names.Add(name))
                    throw Fault(ref reader, $"The member '{name}' appears twice.");
                reader.Read();
                Walk(ref reader, path.Length == 0 ? name : $"{path}.{name}");
            }
        }
    }

    private int Line(ref Utf8JsonReader reader)
    {
        var offset = (int)reader.TokenStartIndex;
        last = (offset, last.Line + json.AsSpan(last.Offset..offset).Count((byte)'\n'));
        return last.Line;
    }

    private JsonException Fault(ref Utf8JsonReader reader, string reason)
    {
        var line = Line(ref reader);
        return new JsonException(reason, path: null, line - 1, last.Offset - json.AsSpan(0, last.Offset).LastIndexOf((byte)'\n') - 1);
    }
}
