namespace Coordination.Host.CommandLine;

/// <summary>The forms in which commands accept an id: whole, a prefix, or as the monitor shortens it (<c>…42002e</c>, <c>01a2c240…7899</c>).</summary>
internal static class ShortId
{
    public const string Expected =
        "Expected a UUID such as 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55, or a short form: 0199e0f2, ..3c1d55 or 0199e0f2..1d55.";
    private const int MinDigits = 4;

    /// <summary>The length of the suffix that the monitor shows. A shorter one could match a mistyped prefix by chance.</summary>
    private const int MinBareSuffix = 6;

    public static bool IsValid(string text) => Readings(text).Count > 0;

    /// <summary>Returns what a text can mean, in order of precedence: bare digits are a suffix only if no id begins with them.</summary>
    public static IReadOnlyList<IdFragment> Readings(string text) =>
        IdFragment.Parse(Guid.TryParse(text, out var whole) ? $"{whole}" : text, MinDigits) switch
        {
            null => [],
            { IsEither: true, End.Length: >= MinBareSuffix } bare => [new(bare.Begin, ""), new("", bare.End)],
            { IsEither: true } bare => [new(bare.Begin, "")],
            var fragment => [fragment],
        };

    /// <summary>Returns the items whose id the text can mean.</summary>
    public static IReadOnlyList<T> Among<T>(IReadOnlyList<T> items, Func<T, Guid> idOf, string text) =>
        Readings(text)
            .Select(reading => items.Where(item => HasEnds($"{idOf(item):N}", reading.Begin, reading.End)).ToList())
            .FirstOrDefault(found => found.Count > 0)
        ?? [];

    /// <summary>Whether the text is a short form of a key that is not a UUID.</summary>
    public static bool Abbreviates(string text, string key) =>
        text.Split(["…", "...", ".."], StringSplitOptions.None) is [var begin, var end] && begin.Length + end.Length > 0
            ? HasEnds(key, begin, end)
            : HasEnds(key, text, "");

    private static bool HasEnds(string id, string begin, string end) =>
        id.StartsWith(begin, StringComparison.OrdinalIgnoreCase) && id.EndsWith(end, StringComparison.OrdinalIgnoreCase);
}
