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

    [Fact]
    [Trait("tier", "wide"), Trait("req", "BKP-11")]
    public async Task Keep_the_bill_of_each_key_within_its_limit_in_every_period() =>
        (
            await new CustomerSuite(BudgetSettings.Short with { Seed = Seed }).RunAsync(TestContext.Current.CancellationToken)
        ).ShouldBeEmpty();
}
