using System.Globalization;
using Coordination.Testing;
using Coordination.TestRun;

// Runs the test programs that test.sh has built, and says what comes of it. The exit code is that of the run.
const string Usage = """
    Coordination.TestRun quick [PROJECT]               builds and runs the server-free tests of the changed projects, or of this one
    Coordination.TestRun short SERVERS                 the quick server-free tests, and the smoke tests on these servers
    Coordination.TestRun check                         the tests of structure and pages, and the quick server-free tests
    Coordination.TestRun unit                          what needs no server
    Coordination.TestRun ordinary SERVERS [SERVERS]    all but the extended suites on the first kind (containers, native), what depends on a server's version or start on the second
    Coordination.TestRun full SERVERS [SUITE]          the extended suites, or one of them
    Coordination.TestRun full SERVERS wide SUBJECT     one program's part of the suite wide
    Coordination.TestRun unsteady SERVERS NAME…        these tests, twenty times each
    Coordination.TestRun requirements                  each requirement with its tests, from the last run
    A final "--shard I/N" selects every Nth program, beginning with the Ith.
    """;

var root = Directory.GetCurrentDirectory();
if (!Directory.Exists(Path.Combine(root, "tests")))
    return Refuse($"Start it in the repository's root.\n{Usage}");
var configuration = args is ["quick" or "short", ..] ? "debug" : "release";
var programs = TestProgram.All(root, configuration);
if (args is [.. var command, "--shard", var shard])
    (args, programs) = (command, TestProgram.Shard(programs, shard));
var shortRun = args is ["short", ..] ? new ShortRun(root, programs) : null;
programs = shortRun?.Programs ?? programs;
var results = Path.Combine(
    root,
    "artifacts",
    "test-results",
    args is ["quick" or "short" or "check" or "unit" or "unsteady", ..] ? args[0] : "full"
);
if (args is ["requirements"])
    return Requirements.Print(ProjectResult.ReadAll([results]));

if (args is ["quick", ..])
{
    (programs, var exitCode) = await new QuickRun(root).PrepareAsync(args.ElementAtOrDefault(1), programs);
    if (programs.Count == 0)
        return exitCode;
}
if (programs.FirstOrDefault(program => !File.Exists(program.File)) is { } unbuilt)
    return Refuse($"There is no {unbuilt.File}: add its project to Coordination.sln, and let ./test.sh build it.");

// The limit only ends a program that hangs. Host.Tests takes over 15 minutes on a slow machine, where it shares two cores with two other programs.
var seconds = args is ["full", ..] ? 7_200 : 2_400;
if (
    Environment.GetEnvironmentVariable("COORDINATION_TEST_LIMIT") is { Length: > 0 } given
    && (!int.TryParse(given, CultureInfo.InvariantCulture, out seconds) || seconds is < 1 or > 86_400)
)
    return Refuse($"COORDINATION_TEST_LIMIT is \"{given}\": expected seconds, from 1 to 86400.");

// The short run publishes ports, because Docker Desktop and rootless Docker do not share the host's network.
await using var servers = new SharedServers(root, configuration, hostNetwork: shortRun is null);
try
{
    var running = args switch
    {
        ["quick", ..] or ["unit"] => RunAsync(Schedule.Unit(programs)),
        ["check"] => RunAsync(Schedule.Check(programs, SlowClasses())),
        ["short", var kind] => RunAsync(Schedule.ShortRun(programs, kind)),
        ["ordinary", var first] => RunAsync(Schedule.Ordinary(programs, first)),
        ["ordinary", var first, var second] => RunAsync(
            Schedule.Ordinary(programs, first, second, await servers.AreAlikeAsync(first, second))
        ),
        ["full", var kind] => RunSuitesAsync(ExtendedSuite.All, kind),
        ["full", var kind, var name] when ExtendedSuite.All.FirstOrDefault(suite => suite.Name == name) is { } suite => RunSuitesAsync(
            [suite],
            kind
        ),
        ["full", var kind, ExtendedSuite.Wide, var subject] => RunSubjectAsync(subject, kind),
        ["unsteady", var kind, _, ..] => RunAsync(Schedule.Repeated(programs, kind, args[2..])),
        _ => null,
    };
    if (running is null)
        return Refuse(Usage);

    var verdict = await running;
    string[] omitted = shortRun is null
        ? []
        : [$"{await shortRun.CountOmittedAsync(verdict.Results)} test methods are left to ./test.sh --all and --full"];
    foreach (var line in TimesOf(verdict).Concat(omitted).Concat(verdict.Causes()).Concat(verdict.Lines()))
        Console.WriteLine(line);
    return verdict.IsGreen ? 0 : 1;
}
catch (Exception refusal) when (refusal is ServerUnavailableException or InvalidDataException)
{
    return Refuse($"test.sh: {refusal.Message}");
}

Task<Verdict> RunAsync(IReadOnlyList<Phase> phases)
{
    ClearResults();
    return RunPhasesAsync(phases);
}

Task<Verdict> RunSuitesAsync(IReadOnlyList<ExtendedSuite> suites, string kind)
{
    ClearResults();
    return new ExtendedRun(
        root,
        suite => RunPhasesAsync(Schedule.Extended(programs, kind, suite)),
        () => servers.VersionsAsync(ServerKinds.Newest)
    ).RunAsync(suites, kind);
}

// A part of a suite records no result.
Task<Verdict> RunSubjectAsync(string subject, string kind)
{
    var subjects = Schedule.SubjectsOfWide(programs);
    if (!subjects.TryGetValue(subject, out var program))
        throw new InvalidDataException(
            $"the suite wide has no subject \"{subject}\". It has {string.Join(", ", subjects.Keys.Order(StringComparer.Ordinal))}."
        );
    return RunAsync(Schedule.Extended([program], kind, ExtendedSuite.All.Single(suite => suite.Name == ExtendedSuite.Wide)));
}

// --unsteady looks for flaky tests, so it retries no failure.
Task<Verdict> RunPhasesAsync(IReadOnlyList<Phase> phases) =>
    new TestRuns(new PartRun(results, TimeSpan.FromSeconds(seconds), servers.AddressesAsync) { CleanUp = servers.CleanUpAsync }).RunAsync(
        phases,
        secondChance: args[0] != "unsteady"
    );

IEnumerable<string> TimesOf(Verdict verdict)
{
    var times = new ClassTimes(verdict.Results);
    var committed = Path.Combine(root, "tests", ClassTimes.FileName);
    if (args[0] != "ordinary")
        return times.Slowest();
    var table = File.Exists(committed) ? File.ReadAllLines(committed) : [];
    var scaled = times.ScaledTo(table);
    File.WriteAllLines(Path.Combine(Directory.CreateDirectory(results).FullName, ClassTimes.FileName), scaled.Table());
    return times.Slowest().Concat(scaled.SlowerThan(table));
}

IEnumerable<string> SlowClasses() =>
    File.ReadLines(Path.Combine(root, "tests", "slow-classes.txt")).Select(line => line.Trim()).Where(line => line is [not '#', ..]);

void ClearResults()
{
    if (Directory.Exists(results))
        Directory.Delete(results, recursive: true);
}

static int Refuse(string why)
{
    Console.Error.WriteLine(why);
    return 2;
}
