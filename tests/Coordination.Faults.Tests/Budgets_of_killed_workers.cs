using System.Globalization;
using Coordination.Faults.Budgets;

namespace Coordination.Faults.Tests;

/// <summary>Spenders in three workers that are killed after the charge, the intent and the call. COORDINATION_FAULTS=long selects the long form.</summary>
[Collection(Fleets.OneAtATime)]
[Trait("needs", "servers")]
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
public sealed class Budgets_of_killed_workers
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("COORDINATION_FAULTS") == "long";
    private static readonly int Seed = int.Parse(
        Environment.GetEnvironmentVariable("COORDINATION_FAULTS_SEED") ?? "1",
        CultureInfo.InvariantCulture
    );

    [Fact]
    [Trait("req", "BKP-03"), Trait("req", "BKP-14"), Trait("req", "REG-08")]
    public async Task Stay_within_their_limits_and_agree_with_the_journal()
    {
        var output = TestContext.Current.TestOutputHelper!;
        var settings = (IsLong ? BudgetSettings.Full : BudgetSettings.Short) with { Seed = Seed };

        var report = await new BudgetSuite(settings, output.WriteLine).RunAsync(TestContext.Current.CancellationToken);

        output.WriteLine(report.Summary());
        report.Violations.ShouldBeEmpty(report.Summary());
    }
}
