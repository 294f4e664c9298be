using TicketTriage.Dining;
using TicketTriage.Running;

namespace Coordination.TicketTriage.Tests;

/// <summary>The sample's option <c>--dining</c>.</summary>
public sealed class When_five_agents_dine : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("ticket-triage").FullName;

    [Fact]
    [Trait("req", "LCK-03")]
    public void Without_locks_they_deadlock_about_as_often_as_their_recorded_models()
    {
        RecordedModel.All.Count.ShouldBe(5);
        foreach (var model in RecordedModel.All)
        {
            var (simulated, recorded) = (Unlocked.Deadlocks(model), (double)model.Deadlocked / model.Episodes);

            ((double)simulated / Unlocked.Episodes).ShouldBe(recorded, tolerance: 0.15, model.Name);
            Unlocked.Deadlocks(model).ShouldBe(simulated);
        }
    }

    [Fact]
    [Trait("req", "LCK-03")]
    [Trait("tier", "ci")]
    public async Task With_locks_every_agent_eats_and_none_finds_its_fork_taken()
    {
        var output = await SampleProgram.RunAsync(folder, ["--dining", "--rounds", "2"]);

        output[^1].ShouldBe("""summary {"rounds":10,"deadlocks":0,"meals":50,"blocked":0}""");
        output.Single(line => line.Contains("gpt-5.2", StringComparison.Ordinal)).ShouldMatch(@"25 % of 20 .* 0 % of 2 .* 10 of 10");
        output.ShouldContain(line => line.Contains("MIT licence", StringComparison.Ordinal));
        SampleProgram.Query(folder, "SELECT COUNT(*) FROM coord_v1_locks").ShouldBe(0);
    }

    [Theory]
    [InlineData("--dining --runaway", "omit --runaway")]
    [InlineData("--dining --monitor", "omit --monitor")]
    [InlineData("--dining --role worker", "omit --role")]
    [InlineData("--dining --rounds 0", "1 to 10000")]
    [InlineData("--dining --rounds many", "'many'")]
    [InlineData("--rounds 5", "requires --dining")]
    public void A_wrong_option_is_refused(string options, string advice) =>
        CommandLine
            .Create((_, _) => Task.FromResult(0))
            .Parse(options)
            .Errors.ShouldContain(error => error.Message.Contains(advice, StringComparison.Ordinal));

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
