using System.Text.Json;

namespace Coordination.Mcp;

/// <summary>A value of a lock file with its path and line, for messages about it.</summary>
internal sealed class LockNode
{
    private const int MaxDepth = 40;

    private readonly Dictionary<string, LockNode> members = new(StringComparer.Ordinal);
    private readonly string path;
    private readonly int line;

    private LockNode(JsonElement value, string path, int line) => (Value, this.path, this.line) = (value, path, line);

    public JsonElement Value { get; }

    /// <summary>Returns a member, or null if it is missing or JSON null.</summary>
    public LockNode? this[string name] =>
        members.GetValueOrDefault(name) is { Value.ValueKind: not JsonValueKind.Null } member ? member : null;

    /// <exception cref="InvalidDataException">It is not JSON, or repeats a member.</exception>
    public static LockNode Parse(byte[] json)
    {
        try
        {
            var root = JsonElement.Parse(json, new JsonDocumentOptions { AllowTrailingCommas = true, MaxDepth = MaxDepth });
            var reader = new Utf8JsonReader(json, new JsonReaderOptions { AllowTrailingCommas = true, MaxDepth = MaxDepth });
            var lines = new Queue<int>();
            var (line, counted) = (1, 0);
            while (reader.Read())
            {
                line += json.AsSpan(counted..(int)reader.TokenStartIndex).Count((byte)'\n');
                counted = (int)reader.TokenStartIndex;
                if (reader.TokenType == JsonTokenType.PropertyName)
                {
                    lines.Enqueue(line);
                }

                if (reader.ValueIsEscaped && !IsUnicode(ref reader))
                {
                    throw new InvalidDataException($"line {line}: a string contains half of a surrogate pair.");
                }
            }

            return Build(root, "", 1, lines);
        }
        catch (JsonException error)
        {
            throw new InvalidDataException(
                $"line {error.LineNumber + 1}, column {error.BytePositionInLine + 1}: {CauseOf(error, json)}",
                error
            );
        }
    }

    public InvalidDataException Invalid(string problem) =>
        new($"line {line}: {(path.Length == 0 ? "the file" : Text.Bounded(path, 200))} {problem}.");

    /// <summary>Reports a problem of a member that may be missing.</summary>
    public InvalidDataException Invalid(string member, string problem) =>
        members.GetValueOrDefault(member)?.Invalid(problem) ?? Invalid($"is not valid: \"{member}\" {problem}");

    public LockNode Required(string name) => this[name] ?? throw Invalid($"lacks the member \"{name}\"");

    public IReadOnlyDictionary<string, LockNode> Members() =>
        Value.ValueKind == JsonValueKind.Object ? members : throw Invalid("must be an object");

    public void AllowOnly(params string[] names)
    {
        if (Members().Keys.FirstOrDefault(name => !names.Contains(name)) is { } unknown)
        {
            throw members[unknown].Invalid($"is not a known member{Nearest.Hint(unknown, names)}");
        }
    }

    public string String() => Value.AsString() ?? throw Invalid("must be a string");

    public string OneOf(params string[] values) =>
        values.FirstOrDefault(value => value.Equals(Value.AsString(), StringComparison.OrdinalIgnoreCase))
        ?? throw Invalid($"must be one of {string.Join(", ", values)}");

    public IReadOnlyList<string> Strings() =>
        Value.ValueKind == JsonValueKind.Array && Value.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String)
            ? [.. Value.EnumerateArray().Select(item => item.GetString()!)]
            : throw Invalid("must be an array of strings");

    public bool Boolean() =>
        Value.ValueKind is JsonValueKind.True or JsonValueKind.False ? Value.GetBoolean() : throw Invalid("must be true or false");

    public decimal Number(decimal min, decimal max) =>
        Value.ValueKind == JsonValueKind.Number && Value.TryGetDecimal(out var number) && number >= min && number <= max
            ? number
            : throw Invalid(FormattableString.Invariant($"must be a number from {min} to {max}"));

    /// <summary>Visits the members in the order of the text, which is the order of their lines.</summary>
    private static LockNode Build(JsonElement value, string path, int line, Queue<int> lines)
    {
        var node = new LockNode(value, path, line);
        foreach (var item in value.AsItems())
        {
            Build(item, path, line, lines);
        }

        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in value.EnumerateObject())
            {
                var child = Build(member.Value, path.Length == 0 ? member.Name : $"{path}.{member.Name}", lines.Dequeue(), lines);
                if (!node.members.TryAdd(member.Name, child))
                {
                    throw child.Invalid("occurs twice");
                }
            }
        }

        return node;
    }

    private static bool IsUnicode(ref Utf8JsonReader reader)
    {
        try
        {
            return reader.GetString() is not null;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private static string CauseOf(JsonException error, byte[] json)
    {
        var start = 0;
        for (var skipped = 0; skipped < error.LineNumber; skipped++)
        {
            start += json.AsSpan(start).IndexOf((byte)'\n') + 1;
        }

        return json.AsSpan((int)Math.Min(json.Length, start + (error.BytePositionInLine ?? 0))) switch
        {
            [] when json.AsSpan().Trim(" \r\n\t"u8).IsEmpty => "the file is empty.",
            [] => "the file is cut off.",
            [(byte)'/' or (byte)'#', ..] => "comments are not allowed, because pinning rewrites the file. Use the member \"note\".",
            [(byte)'<', (byte)'<', ..] => "the file has an unresolved merge conflict.",
            _ => $"the file is not valid JSON. {error.Message.Split(" LineNumber:")[0]}",
        };
    }
}
