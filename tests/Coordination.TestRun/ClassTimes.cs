using System.Globalization;

namespace Coordination.TestRun;

/// <summary>Where the time of a run went. Classes run in parallel, so their seconds add up to more than the run took.</summary>
internal sealed class ClassTimes(IReadOnlyList<ProjectResult> results, double scale = 1)
{
    public const string FileName = "class-times.tsv";

    private const int Listed = 20;

    /// <summary>A class that takes this much longer, and twice as long, is worth a line. Smaller differences come from its neighbours.</summary>
    private const double NotableSeconds = 10;

    private readonly List<(string Class, string Part, int Tests, double Seconds)> classes =
    [
        .. from result in results
        from test in result.Tests
        group test.Seconds by (Class: test.Method[..Math.Max(0, test.Method.LastIndexOf('.'))], result.Part) into tests
        orderby tests.Sum() descending
        select (tests.Key.Class, tests.Key.Part, tests.Count(), tests.Sum() * scale),
    ];

    public IEnumerable<string> Slowest() =>
        Section("slowest test classes:", classes.Select(one => $"{one.Seconds, 8:0.0} s  {one.Class} ({one.Part})"));

    /// <summary>Converts the times to those of the machine that made a table, by the median ratio of the classes whose times are long enough to compare.</summary>
    public ClassTimes ScaledTo(IEnumerable<string> table)
    {
        var before = SecondsIn(table);
        var ratios = classes
            .Where(one => one.Seconds >= 1 && before[one.Class].Any(seconds => seconds >= 1))
            .Select(one => before[one.Class].Max() / one.Seconds)
            .Order()
            .ToList();
        return ratios.Count == 0 ? this : new ClassTimes(results, scale * ratios[ratios.Count / 2]);
    }

    /// <summary>Returns the lines of the file, in an order that keeps its changes readable.</summary>
    public IEnumerable<string> Table() =>
        classes
            .Select(one => $"{one.Class}\t{one.Part}\t{one.Tests}\t{one.Seconds:0.0}")
            .Order(StringComparer.Ordinal)
            .Prepend("class\tpart\ttests\tseconds");

    /// <summary>Lists the classes that took much longer than in an earlier table, or are slow and new. The list never fails a run.</summary>
    public IEnumerable<string> SlowerThan(IEnumerable<string> table)
    {
        var before = SecondsIn(table);
        return Section(
            $"much slower than in tests/{FileName}:",
            from one in classes
            let earlier = before[one.Class].DefaultIfEmpty().Max()
            where one.Seconds >= Math.Max(2 * earlier, earlier + NotableSeconds)
            select $"{one.Seconds, 8:0.0} s  {one.Class} ({one.Part}), {(before.Contains(one.Class) ? $"was {earlier:0.0} s" : "new")}"
        );
    }

    /// <summary>Ignores the parts, because a class runs in another part on a machine with other servers.</summary>
    private static ILookup<string, double> SecondsIn(IEnumerable<string> table) =>
        table
            .Select(line => line.Split('\t'))
            .Where(cells => cells.Length == 4)
            .ToLookup(cells => cells[0], cells => double.TryParse(cells[3], CultureInfo.InvariantCulture, out var seconds) ? seconds : 0);

    private static IEnumerable<string> Section(string heading, IEnumerable<string> lines) =>
        lines.Take(Listed).ToList() is [_, ..] listed ? [heading, .. listed] : [];
}
