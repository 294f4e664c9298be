using System.Text.Json;
using TicketTriage.Running;

namespace Coordination.TicketTriage.Tests;

/// <summary>The sample's option <c>--runaway</c>.</summary>
public sealed class When_two_agents_run_away : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("ticket-triage").FullName;

    [Fact]
    [Trait("req", "BKP-16")]
    [Trait("tier", "ci")]
    public async Task The_loop_is_reported_then_held_and_the_console_shows_why_and_what_it_cost()
    {
        var output = await SampleProgram.RunAsync(folder, ["--runaway"]);

        var usd = SampleProgram.Query(folder, "SELECT SUM(cost_micro_usd) FROM coord_v1_journal") / 1_000_000m;
        usd.ShouldBeGreaterThan(0.1m);
        var alerts = output.Where(line => line.StartsWith("Alert", StringComparison.Ordinal)).ToList();
        alerts.Count.ShouldBe(2, string.Join('\n', output));
        alerts[0].ShouldMatch(@"^Alert \(loop\): .*analyst and verifier .* 20 times");
        alerts[1].ShouldMatch(@"^Alert \(budget-held\): .* held after 50 rounds");
        alerts[1].ShouldContain($"${usd:0.00}");
        output[^3].ShouldStartWith($"Cost so far: ${usd:0.00} for 50 model calls");
        output[^1]
            .ShouldBe(
                "summary "
                    + JsonSerializer.Serialize(
                        new
                        {
                            calls = 50,
                            usd,
                            cancelled = 1,
                        }
                    )
            );
        SampleProgram.Query(folder, "SELECT COUNT(*) FROM coord_v1_journal WHERE kind = 'intent' AND tool = 'model@1'").ShouldBe(50);
        SampleProgram.Query(folder, "SELECT COUNT(*) FROM coord_v1_runs WHERE status = 'cancelled'").ShouldBe(1);
        SampleProgram.Query(folder, "SELECT COUNT(*) FROM coord_v1_children").ShouldBe(0);
    }

    [Theory]
    [InlineData("--refund-ballot", "omit --refund-ballot")]
    [InlineData("--without-consensus", "omit --without-consensus")]
    [InlineData("--tickets tickets.jsonl", "omit --tickets")]
    [InlineData("--chat-endpoint http://localhost/v1 --chat-model any", "omit --chat-endpoint")]
    [InlineData("--role worker", "omit --role")]
    public void An_option_that_would_have_no_effect_is_refused(string options, string advice) =>
        CommandLine
            .Create((_, _) => Task.FromResult(0))
            .Parse($"--runaway {options}")
            .Errors.ShouldContain(error => error.Message.Contains(advice, StringComparison.Ordinal));

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
