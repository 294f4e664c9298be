using System.Globalization;
using System.Xml;
using System.Xml.Linq;

namespace Coordination.TestRun;

/// <summary>What one run of one test program left: NAME.exit (its exit code and seconds), NAME.xml (xunit's results) and NAME.log.</summary>
internal sealed record ProjectResult(
    string Name,
    string Part,
    int ExitCode,
    double Seconds,
    IReadOnlyList<TestResult> Tests,
    string? Trouble
)
{
    /// <summary>The exit code of a program that was stopped because its time was over.</summary>
    public const int RanTooLong = 124;

    /// <summary>xunit's exit code where tests have failed.</summary>
    private const int TestsFailed = 1;

    /// <summary>
    /// What a program says when every test has ended and is written down, and a library's thread keeps it up: its runner would wait for ten seconds and then end it.
    /// </summary>
    public const string LeftThreads = "for foreground threads to exit";

    public int Passed => Count("Pass");

    // A project that ended badly without naming a failed test has failed all the same.
    public int Failed => Count("Fail") + (Trouble is null ? 0 : 1);

    public int Skipped => Count("Skip");

    public IEnumerable<TestResult> FailedTests => Tests.Where(test => test.Outcome == "Fail");

    /// <summary>Whether that very test has passed here, and nothing beside it went wrong.</summary>
    public bool Clears(TestResult failed) => Failed + Skipped == 0 && Tests.Any(test => test.Name == failed.Name && test.Outcome == "Pass");

    public static ProjectResult Read(string exitFile)
    {
        var name = Path.GetFileNameWithoutExtension(exitFile);
        var folder = Path.GetDirectoryName(Path.GetFullPath(exitFile))!;
        var exit = File.ReadAllText(exitFile).Split(' ');
        var exitCode = int.Parse(exit[0], CultureInfo.InvariantCulture);
        var seconds = double.Parse(exit[1], CultureInfo.InvariantCulture);
        var log = Path.Combine(folder, name + ".log");
        List<TestResult> tests = [];
        string? trouble = null;
        try
        {
            foreach (var assembly in XDocument.Load(Path.Combine(folder, name + ".xml")).Descendants("assembly"))
            {
                tests.AddRange(assembly.Descendants("test").Select(TestResult.Read).Where(test => test.Outcome != "NotRun"));
                if (assembly.Descendants("error").FirstOrDefault() is { } error)
                    trouble = $"A failure outside of any test: {error.Descendants("message").FirstOrDefault()?.Value}";
            }
        }
        catch (Exception e) when (e is IOException or XmlException)
        {
            trouble = $"It left no readable results: {e.Message}";
        }
        if (exitCode == RanTooLong)
            trouble = "It was stopped because it ran too long.";
        else if (exitCode != 0 && trouble is null && !OnlyLeftThreads(log))
            trouble =
                exitCode != TestsFailed ? "It crashed."
                : tests.Exists(test => test.Outcome == "Fail") ? null
                : "It failed without naming a test.";
        if (trouble is not null)
            trouble = $"{trouble} Exit code {exitCode}, see {log}";
        return new ProjectResult(name, Path.GetFileName(folder), exitCode, seconds, tests, trouble);
    }

    public static IReadOnlyList<ProjectResult> ReadAll(IEnumerable<string> folders) =>
        [
            .. folders
                .Where(Directory.Exists)
                .SelectMany(folder => Directory.EnumerateFiles(folder, "*.exit", SearchOption.AllDirectories))
                .Order(StringComparer.Ordinal)
                .Select(Read),
        ];

    internal static double Number(XElement element, string attribute) =>
        double.TryParse(element.Attribute(attribute)?.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) ? value : 0;

    private static bool OnlyLeftThreads(string log) =>
        File.Exists(log) && File.ReadAllText(log).Contains(LeftThreads, StringComparison.Ordinal);

    private int Count(string outcome) => Tests.Count(test => test.Outcome == outcome);
}

/// <summary>One test: its outcome is Pass, Fail or Skip.</summary>
internal sealed record TestResult(string Name, string Method, string Outcome, double Seconds, string Message, IReadOnlyList<string> Traits)
{
    private const string Requirement = "req=";
    private const string OfKind = "kind=";

    /// <summary>What the test wrote to its output.</summary>
    public string Output { get; init; } = "";

    public IEnumerable<string> Requirements => Values(Requirement);

    /// <summary>What a failure of this test would be a finding about; null for a test like any other.</summary>
    public string? Kind => Values(OfKind).FirstOrDefault();

    /// <summary>Whether a server of the tests, and not what is tested, did not answer. xunit's messages begin with the exception's type.</summary>
    public bool HadNoServer => Message.StartsWith("Coordination.Testing.ServerUnavailableException", StringComparison.Ordinal);

    /// <summary>The first line of what it said.</summary>
    public string FirstLine => Message.Split('\n')[0];

    public static TestResult Read(XElement test) =>
        new(
            test.Attribute("name")?.Value ?? "?",
            $"{test.Attribute("type")?.Value}.{test.Attribute("method")?.Value}",
            test.Attribute("result")?.Value ?? "?",
            ProjectResult.Number(test, "time"),
            // xunit writes quotation marks and line ends of messages as escapes.
            (test.Descendants("message").FirstOrDefault()?.Value ?? test.Element("reason")?.Value ?? "")
                .Replace("\\\"", "\"", StringComparison.Ordinal)
                .Replace("\\r", "", StringComparison.Ordinal)
                .Replace("\\n", "\n", StringComparison.Ordinal)
                .Trim(),
            [.. test.Descendants("trait").Select(trait => $"{trait.Attribute("name")?.Value}={trait.Attribute("value")?.Value}")]
        )
        {
            Output = (test.Element("output")?.Value ?? "").Replace("\\n", "\n", StringComparison.Ordinal),
        };

    private IEnumerable<string> Values(string name) =>
        Traits.Where(trait => trait.StartsWith(name, StringComparison.Ordinal)).Select(trait => trait[name.Length..]);
}
