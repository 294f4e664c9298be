using System.Globalization;
using Coordination.Faults.Budgets;

namespace Coordination.Faults.Tests;

/// <summary>Several fairness keys spend under one budget rule, in workers that are killed.</summary>
[Collection(Fleets.OneAtATime)]
[Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("run", "alone"), Trait("tier", "wide"), Trait("req", "BKP-11")]
public sealed class Customers_of_killed_workers
{
    [Fact]
    public async Task Keep_the_bill_of_each_key_within_its_limit_in_every_period()
    {
        var seed = int.Parse(Environment.GetEnvironmentVariable("COORDINATION_FAULTS_SEED") ?? "1", CultureInfo.InvariantCulture);

        var violations = await new CustomerSuite(BudgetSettings.Short with { Seed = seed }).RunAsync(TestContext.Current.CancellationToken);

        violations.ShouldBeEmpty();
    }
}
