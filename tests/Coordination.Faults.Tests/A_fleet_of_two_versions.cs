using System.Globalization;
using Coordination.Faults.Ballots;
using Coordination.Faults.Budgets;
using Coordination.Faults.Matrix;
using Coordination.Faults.Versions;

namespace Coordination.Faults.Tests;

/// <summary>
/// Each released version is replaced by today's while runs, effects and ballots are under way and processes of both are killed. Released workers carry out what
/// today's host gives them, and what a released process leaves behind today's goes on with, and the other way round.
/// </summary>
[Collection(Fleets.OneAtATime)]
[Trait("kind", "counterexample")]
[Trait("long", "versions")]
[Trait("needs", "servers")]
public sealed class A_fleet_of_two_versions(A_fleet_of_two_versions.Released released) : IClassFixture<A_fleet_of_two_versions.Released>
{
    private static readonly int Seed = int.Parse(
        Environment.GetEnvironmentVariable("COORDINATION_FAULTS_SEED") ?? "1",
        CultureInfo.InvariantCulture
    );

    /// <summary><c>-preEnumerateTheories -trait release=0.2.0</c> selects the cases of one release.</summary>
    public static IEnumerable<TheoryDataRow<string>> EachRelease =>
        Releases.Commits.Keys.Select(release => new TheoryDataRow<string>(release).WithTrait("release", release));

    [Theory]
    [MemberData(nameof(EachRelease))]
    public async Task Ends_every_run_as_it_must_and_does_nothing_twice(string release)
    {
        var settings = MatrixSettings.Short with
        {
            Seed = Seed,
            Earlier = await released.ProgramAsync(release),
            // A fleet keeps its defaults during an upgrade.
            Defaults = Version.Parse(release) >= new Version(0, 6) ? Version.Parse(release).ToString(2) : MatrixSettings.OriginalDefaults,
            Kills = 5,
            Runs = 120,
            // A worker of 0.1.0 refuses a step that has a history, and only a later host then tries another worker.
            UpgradesAllHosts = release == "0.1.0",
        };
        var report = await new MatrixSuite(settings, TestContext.Current.TestOutputHelper!.WriteLine).RunAsync(
            TestContext.Current.CancellationToken
        );

        report.Violations.ShouldBeEmpty(report.Summary());
        report.Void.ShouldBeEmpty(report.Summary());
    }

    [Theory]
    [MemberData(nameof(EachRelease))]
    public async Task Decides_every_ballot_once_and_as_it_must(string release)
    {
        var settings = BallotSettings.Short with { Seed = Seed, Earlier = await released.ProgramAsync(release) };
        var report = await new BallotSuite(settings, TestContext.Current.TestOutputHelper!.WriteLine).RunAsync(
            TestContext.Current.CancellationToken
        );

        report.Violations.ShouldBeEmpty(report.Summary());
        report.Void.ShouldBeEmpty(report.Summary());
    }

    [Theory]
    [MemberData(nameof(EachRelease))]
    [Trait("req", "REG-08")]
    public async Task Counts_the_model_calls_of_a_released_worker(string release)
    {
        var spend = await EarlierSpender.RunAsync(await released.ProgramAsync(release), calls: 4, TestContext.Current.CancellationToken);

        spend.ShouldBe([("errands", 4L, 44L, 4L)]);
    }

    [Fact]
    [Trait("req", "BKP-11")]
    public async Task Keeps_the_bill_of_each_key_within_its_limit_with_workers_of_the_previous_release()
    {
        var settings = BudgetSettings.Short with { Seed = Seed, WorkerProgram = await released.ProgramAsync("0.6.117") };

        (await new CustomerSuite(settings).RunAsync(TestContext.Current.CancellationToken)).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(EachRelease))]
    public async Task Records_the_release_of_a_released_worker(string release)
    {
        var program = await released.ProgramAsync(release);

        var stored = await EarlierAnnouncer.RunAsync("worker", program, TestContext.Current.CancellationToken);

        // A worker of 0.1.0 is recognized by its claims, and 0.4 announces itself like 0.3.
        var expected = release switch
        {
            "0.1.0" => null,
            "0.4.195" => "0.3",
            _ => Version.Parse(release).ToString(2),
        };
        stored.ShouldBe((expected, true));
    }

    [Theory]
    [MemberData(nameof(EachRelease))]
    public async Task Shows_that_a_released_host_stored_the_announcement_of_a_current_worker(string release)
    {
        var program = await released.ProgramAsync(release);

        var stored = await EarlierAnnouncer.RunAsync("host", program, TestContext.Current.CancellationToken);

        stored.IsVersioned.ShouldBe(Version.Parse(release) >= new Version(0, 5));
    }

    /// <summary>The node program of each release, built when a test first needs it.</summary>
    public sealed class Released : IAsyncDisposable
    {
        private readonly Dictionary<string, EarlierVersion> built = new(StringComparer.Ordinal);

        public async Task<string> ProgramAsync(string release)
        {
            if (!built.TryGetValue(release, out var version))
            {
                version = built[release] = await EarlierVersion.BuildAsync(
                    Releases.Commits[release],
                    AppContext.BaseDirectory,
                    TestContext.Current.CancellationToken
                );
            }

            return version.Program;
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var version in built.Values)
            {
                await version.DisposeAsync();
            }
        }
    }
}
