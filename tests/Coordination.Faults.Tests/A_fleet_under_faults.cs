using System.Globalization;
using Coordination.Testing;

namespace Coordination.Faults.Tests;

/// <summary>
/// Real processes on a real broker and database, killed at every commit point and disturbed at random moments. The long form is the same with
/// COORDINATION_FAULTS=long, in slices; the program Coordination.Faults runs either by itself.
/// </summary>
[Trait("needs", "servers")]
[Collection(Fleets.OneAtATime)]
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
[Trait("tier", "wide")]
public sealed class A_fleet_under_faults
{
    // The targeted faults kill hosts and feeders. A_broker_that_is_away, A_cluster_that_loses_a_node, Missing_queues and Alarms have the faults of the broker.
    private static readonly string[] TestedElsewhere =
    [
        FaultClass.HostKilled,
        FaultClass.FeederKilled,
        FaultClass.BrokerRestarted,
        FaultClass.BrokerKilled,
        FaultClass.QueueDeleted,
        FaultClass.MemoryAlarm,
    ];

    private static readonly SuiteSettings Ordinary = SuiteSettings.Short with
    {
        LeftOut = TestedElsewhere,
        RandomFaults = FaultClass.All.Count - TestedElsewhere.Length,
        Messages = 3_000,
    };

    [Fact]
    [Trait("req", "OBX-02")]
    [Trait("req", "WAL-12")]
    public async Task Loses_nothing_and_does_nothing_twice()
    {
        foreach (var settings in Chosen())
        {
            var report = await new Suite(settings, TestContext.Current.TestOutputHelper!.WriteLine).RunAsync(
                TestContext.Current.CancellationToken
            );

            report.Violations.ShouldBeEmpty(report.Summary());
            report.Void.ShouldBeEmpty(report.Summary());
            TestContext.Current.TestOutputHelper!.WriteLine(SuiteFigure.Line(report.Faults.Count, "faults"));
            TestContext.Current.TestOutputHelper!.WriteLine(SuiteFigure.Line(report.Accounting["runs"], "runs"));
        }
    }

    private static IEnumerable<SuiteSettings> Chosen()
    {
        if (Environment.GetEnvironmentVariable("COORDINATION_FAULTS") != "long")
        {
            return [Ordinary.WithEnvironment()];
        }

        var seed = int.Parse(Environment.GetEnvironmentVariable("COORDINATION_FAULTS_SEED") ?? "1", CultureInfo.InvariantCulture);
        return Enumerable.Range(1, SuiteSettings.Long(seed, 1).Slices).Select(slice => SuiteSettings.Long(seed, slice).WithEnvironment());
    }
}
