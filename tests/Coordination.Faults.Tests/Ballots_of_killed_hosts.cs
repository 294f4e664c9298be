using System.Globalization;
using Coordination.Faults.Ballots;
using Coordination.Testing;

namespace Coordination.Faults.Tests;

/// <summary>
/// Ballots whose hosts are killed (SIGKILL) at every step of their way, on a real broker and database, with voters and people outside who know how each must end.
/// The long form, COORDINATION_FAULTS=long, kills a thousand times; <c>Coordination.Faults --ballots</c> runs either by itself.
/// </summary>
[Collection(Fleets.OneAtATime)]
[Trait("needs", "servers")]
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
public sealed class Ballots_of_killed_hosts
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("COORDINATION_FAULTS") == "long";
    private static readonly int Seed = int.Parse(
        Environment.GetEnvironmentVariable("COORDINATION_FAULTS_SEED") ?? "1",
        CultureInfo.InvariantCulture
    );

    // The points of the relay and of every unit of work are those at which A_fleet_under_faults kills.
    private static readonly BallotSettings Ordinary = BallotSettings.Short with
    {
        Points = ["C1", "C2", "C3", "C4", "C5", "S1", "S2"],
        Kills = 7,
        Ballots = 100,
    };

    [Fact]
    [Trait("req", "VOTE-15")]
    [Trait("req", "VOTE-04")]
    [Trait("req", "VOTE-03")]
    public async Task Are_decided_once_and_as_they_must_be()
    {
        var settings = IsLong ? BallotSettings.Full : Ordinary;

        var report = await RunAsync(settings with { Seed = Seed });

        report.Violations.ShouldBeEmpty(report.Summary());
        report.Void.ShouldBeEmpty(report.Summary());
        report.Points.Count(point => point.Kills >= 1).ShouldBe(IsLong ? BallotPoint.All.Count : Ordinary.Points.Count, report.Summary());
        TestContext.Current.TestOutputHelper!.WriteLine(SuiteFigure.Line(report.Kills.Count, "kills"));
        TestContext.Current.TestOutputHelper!.WriteLine(SuiteFigure.Line(report.Accounting["ballots"], "ballots"));
    }

    [Fact]
    [Trait("req", "VOTE-15")]
    [Trait("long", "ballots")]
    public async Task Betray_a_product_that_acknowledges_before_it_commits()
    {
        var report = await RunAsync(BallotSettings.Finding("ack-before-commit") with { Seed = Seed });

        report.Violations.ShouldContain(violation => violation.Invariant != "reach", report.Summary());
    }

    private static Task<BallotReport> RunAsync(BallotSettings settings) =>
        new BallotSuite(settings, TestContext.Current.TestOutputHelper!.WriteLine).RunAsync(TestContext.Current.CancellationToken);
}
