using System.Text.RegularExpressions;

namespace Coordination.TestRun;

/// <summary>The latest result of an extended suite.</summary>
/// <param name="Suite">The suite's name.</param>
/// <param name="Result">"passed", "failed" or "not recorded".</param>
/// <param name="Commit">The commit that was tested.</param>
/// <param name="Seed">The value of COORDINATION_SEED, which reproduces the run.</param>
/// <param name="Size">What the run did, such as its number of kills.</param>
internal sealed record SuiteResult(string Suite, string Result, string Commit, string Seed, string Size)
{
    public const string Passed = "passed";
    public const string Failed = "failed";

    /// <summary>Stands for an empty field, because the shell's <c>read</c> merges adjacent tabs.</summary>
    public const string Empty = "-";
}

/// <summary>The committed file with the latest result of each extended suite, and the manual's table that is made from it.</summary>
internal sealed partial class SuiteResults(string root)
{
    public const string DataFile = "tests/extended-suites.tsv";
    public const string Page = "docs/reference/guarantees.md";

    private const string Columns = "suite\tresult\tcommit\tseed\tsize";
    private const string TableHead = "| suite | what it does | result | size | commit |\n|---|---|---|---|---|\n";

    /// <summary>Reads one result for each suite, also for a new suite that has no line yet.</summary>
    public IReadOnlyList<SuiteResult> Read()
    {
        var recorded = File.ReadLines(Path.Combine(root, DataFile))
            .Skip(1)
            .Where(line => !string.IsNullOrWhiteSpace(line))
            .Select(Parse)
            .ToList();
        return
        [
            .. ExtendedSuite.All.Select(suite =>
                recorded.FindLast(result => result.Suite == suite.Name)
                ?? new SuiteResult(suite.Name, "not recorded", SuiteResult.Empty, SuiteResult.Empty, SuiteResult.Empty)
            ),
        ];
    }

    /// <summary>Replaces the suite's previous result in the file and in the manual.</summary>
    public void Record(SuiteResult latest)
    {
        SuiteResult[] results = [.. Read().Select(result => result.Suite == latest.Suite ? latest : result)];
        var page = Path.Combine(root, Page);
        File.WriteAllText(Path.Combine(root, DataFile), FileOf(results));
        File.WriteAllText(page, Table().Replace(File.ReadAllText(page), _ => TableOf(results)));
    }

    public static string FileOf(IEnumerable<SuiteResult> results) =>
        string.Concat(results.Select(one => $"{one.Suite}\t{one.Result}\t{one.Commit}\t{one.Seed}\t{one.Size}\n").Prepend(Columns + "\n"));

    public static string TableOf(IEnumerable<SuiteResult> results) => TableHead + string.Concat(results.Select(RowOf));

    private static string RowOf(SuiteResult result)
    {
        var description = ExtendedSuite.All.Single(suite => suite.Name == result.Suite).Description;
        var commit = result.Commit == SuiteResult.Empty ? result.Commit : $"`{result.Commit}`";
        return $"| `{result.Suite}` | {description} | {result.Result} | {result.Size} | {commit} |\n";
    }

    private static SuiteResult Parse(string line) =>
        line.Split('\t') is [var suite, var result, var commit, var seed, var size]
            ? new SuiteResult(suite, result, commit, seed, size)
            : throw new InvalidDataException($"{DataFile} has a line without five tab-separated fields: {line}");

    [GeneratedRegex(@"^\| suite \| what it does .*\n(?:\|.*\n)+", RegexOptions.Multiline, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Table();
}
