namespace Coordination.Compatibility.Tests.Names;

/// <summary>Something users address by name, and what has to stay true of it.</summary>
internal readonly record struct Item(string Name, string Meaning)
{
    private const string Between = ": ";

    public static Item Parse(string line)
    {
        var end = line.IndexOf(Between, StringComparison.Ordinal);
        return new Item(line[..end], line[(end + Between.Length)..]);
    }

    /// <summary>What has it: <c>submit</c> of <c>submit --scope</c>, <c>rows[]</c> of <c>rows[].id</c>.</summary>
    public static string Above(string name) =>
        name.EndsWith("[]", StringComparison.Ordinal) ? name[..^2]
        : name.LastIndexOfAny([' ', '.']) is var end and > 0 ? name[..end]
        : "";

    public override string ToString() => Name + Between + Meaning;
}
