using System.Globalization;
using Coordination.Faults.Locks;

namespace Coordination.Faults.Tests;

/// <summary>Two hosts and two workers, and a target that checks fencing tokens. COORDINATION_FAULTS=long selects the long form.</summary>
[Collection(Fleets.OneAtATime)]
[Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("run", "alone"), Trait("tier", "wide")]
public sealed class Locks_of_killed_and_frozen_processes
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("COORDINATION_FAULTS") == "long";
    private static readonly int Seed = int.Parse(
        Environment.GetEnvironmentVariable("COORDINATION_FAULTS_SEED") ?? "1",
        CultureInfo.InvariantCulture
    );

    [Fact]
    [Trait("req", "LCK-01"), Trait("req", "LCK-02"), Trait("req", "STA-01"), Trait("req", "STA-04")]
    public async Task Have_one_holder_at_a_time_and_lose_no_update()
    {
        var output = TestContext.Current.TestOutputHelper!;
        var settings = (IsLong ? LockSettings.Full : LockSettings.Short) with { Seed = Seed };

        var report = await new LockSuite(settings, output.WriteLine).RunAsync(TestContext.Current.CancellationToken);

        output.WriteLine(report.Summary());
        report.Violations.ShouldBeEmpty(report.Summary());
    }
}
