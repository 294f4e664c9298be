using System.Runtime.CompilerServices;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>
/// What was released, by name: one line an item, <c>name: meaning</c>. It has to stand; more may come. COORDINATION_ACCEPT=1 appends what is
/// new, when a release is cut, and changes no line.
/// </summary>
internal static class Released
{
    /// <summary>Ends the meaning of what users have to give: what was needed may become optional, nothing may become needed.</summary>
    public const string Needed = ", needed";

    /// <param name="file">The file's name in the folder Released.</param>
    /// <param name="today">Every item of today's product, once.</param>
    /// <param name="here">Filled in by the compiler.</param>
    public static void ShouldStand(string file, IEnumerable<Item> today, [CallerFilePath] string here = "")
    {
        var path = PathOf(file, here);
        var now = today.Distinct().ToList();
        var released = Items(file, here);
        Faults(released, now).ShouldBeEmpty($"{path} holds what users rely on");
        if (Accepting)
            File.WriteAllLines(
                path,
                released.Concat(now).DistinctBy(item => item.Name).Select(item => $"{item}").Order(StringComparer.Ordinal)
            );
        else
            released.ShouldNotBeEmpty($"{path} is empty: run this test once with COORDINATION_ACCEPT=1");
    }

    public static IReadOnlyList<Item> Items(string file, [CallerFilePath] string here = "") =>
        PathOf(file, here) is var path && File.Exists(path) ? [.. File.ReadLines(path).Select(Item.Parse)] : [];

    public static bool Accepting => Environment.GetEnvironmentVariable("COORDINATION_ACCEPT") == "1";

    public static string PathOf(string file, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "Released", file);

    /// <summary>What was needed may be left out, and where an id was typed a text takes it.</summary>
    private static bool IsStill(string released, string now) =>
        now == released
        || now + Needed == released
        || (released.StartsWith(Id, StringComparison.Ordinal) && IsStill("text" + released[Id.Length..], now));

    private const string Id = "Guid";

    /// <summary>What users of the release would stumble over, one sentence an item.</summary>
    public static IReadOnlyList<string> Faults(IReadOnlyCollection<Item> released, IReadOnlyCollection<Item> today)
    {
        var was = released.ToDictionary(item => item.Name, item => item.Meaning, StringComparer.Ordinal);
        var now = today.ToDictionary(item => item.Name, item => item.Meaning, StringComparer.Ordinal);
        return
        [
            .. was.Where(item => !now.ContainsKey(item.Key)).Select(item => $"{item.Key} ({item.Value}) is gone"),
            .. was.Where(item => now.TryGetValue(item.Key, out var meaning) && !IsStill(item.Value, meaning))
                .Select(item => $"{item.Key} was \"{item.Value}\" and is \"{now[item.Key]}\""),
            .. now.Where(item => !was.ContainsKey(item.Key) && item.Value.EndsWith(Needed, StringComparison.Ordinal))
                .Where(item => was.ContainsKey(Item.Above(item.Key)))
                .Select(item => $"{item.Key} is new and needed: nobody gives it yet"),
        ];
    }
}
