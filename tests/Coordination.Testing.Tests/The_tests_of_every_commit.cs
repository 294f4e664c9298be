using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.TestRun;

namespace Coordination.Testing.Tests;

/// <summary>What <c>./test.sh --all</c> runs, and what it leaves to the suite <c>wide</c>.</summary>
public sealed partial class The_tests_of_every_commit
{
    private const string Wide = """Trait("tier", "wide")""";

    /// <summary>A class counts as slow until the table has its time.</summary>
    private const double SecondsOfUnmeasuredClass = 30;

    private const string Remedy =
        $"Renew tests/{ClassTimes.FileName} as CONTRIBUTING.md describes, and give slow classes the trait tier=wide.";

    private static readonly string[] Sources =
    [
        .. from folder in new[] { "tests", "samples" }
        from project in Directory.EnumerateDirectories(Path.Combine(ManualBlock.Root, folder), "*.Tests", SearchOption.AllDirectories)
        from file in Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
        where Path.GetFileNameWithoutExtension(file) != nameof(The_tests_of_every_commit)
        select File.ReadAllText(file),
    ];

    private static readonly (string Class, bool IsAlone, double Seconds)[] Table =
    [
        .. from line in File.ReadLines(Path.Combine(ManualBlock.Root, "tests", ClassTimes.FileName)).Skip(1)
        let cells = line.Split('\t')
        select (cells[0], cells[1].Contains('-', StringComparison.Ordinal), double.Parse(cells[3], CultureInfo.InvariantCulture)),
    ];

    [Fact]
    public void That_run_in_parallel_stay_within_their_time_budget()
    {
        var measured = Table.SelectMany(row => row.Class.Split('.', '+')).ToHashSet(StringComparer.Ordinal);
        var omitted = Sources.Where(source => IsWide(source) || source.Contains("""Trait("long", """, StringComparison.Ordinal));
        var unmeasured = Sources.SelectMany(ClassesIn).Except(omitted.SelectMany(ClassesIn)).Except(measured).ToList();

        var seconds = Table.Where(row => !row.IsAlone).Sum(row => row.Seconds) + (unmeasured.Count * SecondsOfUnmeasuredClass);

        seconds.ShouldBeLessThan(4_000, $"{Remedy} The table lacks: {string.Join(", ", unmeasured)}");
    }

    [Fact]
    public void That_run_alone_stay_within_their_time_budget() =>
        Table.Where(row => row.IsAlone).Sum(row => row.Seconds).ShouldBeLessThan(450, Remedy);

    [Fact]
    public void Cover_each_requirement_that_the_suite_wide_covers()
    {
        var ids = Sources.SelectMany(source => The_list_of_requirements.IdsIn(source).Select(id => (Id: id, IsWide: IsWide(source))));

        ids.GroupBy(use => use.Id).Where(uses => uses.All(use => use.IsWide)).Select(uses => uses.Key).ShouldBeEmpty();
    }

    private static IEnumerable<string> ClassesIn(string source) => TestClass().Matches(source).Select(match => match.Groups["name"].Value);

    private static bool IsWide(string source) => source.Contains(Wide, StringComparison.Ordinal);

    /// <summary>Matches a class that is followed by a test before the next class at the top level begins.</summary>
    [GeneratedRegex(
        @"^public (sealed )?(partial )?class (?<name>\w+)((?!^\w).)*?\[(Fact|Theory)",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex TestClass();
}
