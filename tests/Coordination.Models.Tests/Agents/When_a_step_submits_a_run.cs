using Coordination.Workers;

namespace Coordination.Models.Tests.Agents;

[Trait("req", "WAL-04")]
public sealed class When_a_step_submits_a_run
{
    [Fact]
    public async Task The_id_that_it_took_is_in_the_journal_before_the_run_exists()
    {
        await using var app = await Embedded.StartAsync();
        var detached = Embedded.PlanOf(app.Define(_ => Task.FromResult("done")));

        var run = await app.SubmitAsync(async context =>
        {
            var id = context.NewId();
            await app.Runs.SubmitAsync(detached, new SubmitOptions { RunId = id });
            var records = await new JournalReader(app.Units).OfRunAsync(context.RunId, 0, 100, CancellationToken.None);
            return records.Any(record => record.Detail == id.ToString()) ? "recorded" : "lost in a crash";
        });

        (await app.OutputAsync(run)).ShouldBe("recorded");
    }
}
