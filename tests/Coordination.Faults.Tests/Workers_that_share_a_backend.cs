using Coordination.Faults.Backends;
using Coordination.Faults.Trees;

namespace Coordination.Faults.Tests;

/// <summary>Three workers call one provider through the OpenAI SDK, and its log is the evidence. COORDINATION_FAULTS=long selects the full sizes.</summary>
[Collection(Fleets.OneAtATime)]
[Trait("long", "backends")]
[Trait("needs", "servers")]
[Trait("run", "alone")]
public sealed class Workers_that_share_a_backend
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("COORDINATION_FAULTS") == "long";

    private static ITestOutputHelper Output => TestContext.Current.TestOutputHelper!;

    [Fact]
    [Trait("req", "UPS-12")]
    public async Task Learn_its_hidden_limit_and_use_it_without_a_failed_step()
    {
        var suite = new QuotaSuite(IsLong ? QuotaSettings.Full : QuotaSettings.Short, Output.WriteLine);

        ShouldPass(await suite.RunAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    [Trait("kind", "counterexample")]
    [Trait("req", "UPS-05"), Trait("req", "UPS-06"), Trait("req", "UPS-07"), Trait("req", "UPS-09")]
    public async Task Pause_together_and_keep_an_open_breaker_and_a_fallback_s_answer_when_they_are_killed()
    {
        var suite = new OutageSuite(IsLong ? OutageSettings.Full : OutageSettings.Short, Output.WriteLine);

        ShouldPass(await suite.RunAsync(TestContext.Current.CancellationToken));
    }

    private static void ShouldPass(TreeReport report)
    {
        Output.WriteLine(report.Summary());
        report.Violations.ShouldBeEmpty(report.Summary());
    }
}
