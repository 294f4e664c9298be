using System.Globalization;
using Coordination.Faults.Trees;

namespace Coordination.Faults.Tests;

/// <summary>
/// What trees of runs and stops promise, shown with real processes on a real broker and database: killed, frozen and cut off. The long form, COORDINATION_FAULTS=long, does the same
/// many times; <c>Coordination.Faults --trees</c> and <c>--stops</c> run either by itself.
/// </summary>
[Collection(Fleets.OneAtATime)]
[Trait("needs", "servers")]
[Trait("kind", "counterexample")]
[Trait("run", "alone"), Trait("tier", "wide")]
public sealed class Trees_of_killed_processes
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("COORDINATION_FAULTS") == "long";
    private static readonly int Seed = int.Parse(
        Environment.GetEnvironmentVariable("COORDINATION_FAULTS_SEED") ?? "1",
        CultureInfo.InvariantCulture
    );

    [Fact]
    [Trait("req", "BKP-05")]
    public async Task Call_each_run_once_and_make_each_effect_once()
    {
        var settings = IsLong ? TreeSettings.Full : TreeSettings.Short;

        var report = await new TreeSuite(settings with { Seed = Seed }, Tell).RunAsync(TestContext.Current.CancellationToken);

        report.Violations.ShouldBeEmpty(report.Summary());
    }

    [Fact]
    [Trait("req", "BKP-06")]
    [Trait("long", "matrix")]
    public async Task Do_nothing_after_the_answer_to_a_stop_and_everything_after_its_end()
    {
        var settings = IsLong ? TreeSettings.FullStop : TreeSettings.ShortStop;

        var report = await new StopSuite(settings with { Seed = Seed }, Tell).RunAsync(TestContext.Current.CancellationToken);

        report.Violations.ShouldBeEmpty(report.Summary());
    }

    private static void Tell(string line) => TestContext.Current.TestOutputHelper!.WriteLine(line);
}
