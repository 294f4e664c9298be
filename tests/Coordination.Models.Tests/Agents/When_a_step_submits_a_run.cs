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

    [Fact]
    public async Task An_admission_limit_ends_its_attempt_although_it_catches_the_refusal_and_falls_back()
    {
        await using var app = await Embedded.StartAsync();
        var (shop, refused) = (new Shop(), new TaskCompletionSource());
        await app.Get<AdmissionClient>().SetAsync(AdmissionScope.Caller, "desk", "ada", runs: 1);
        var blocker = await app.Runs.SubmitAsync(
            Embedded.PlanOf(app.Define(context => context.AskPersonAsync<string>("end", new("End?")))),
            new SubmitOptions { Requester = "desk" }
        );
        var refund = Embedded.PlanOf(app.Define(context => shop.PayAsync(context, 7)));

        var run = await app.SubmitAsync(async context =>
        {
            try
            {
                return $"{await app.Runs.SubmitAsync(refund, new SubmitOptions { RunId = context.NewId(), Requester = "desk", Detached = true })}";
            }
            catch (AdmissionException)
            {
                refused.TrySetResult();
                return await shop.PayAsync(context, 8);
            }
        });
        await refused.Task.WaitAsync(TimeSpan.FromSeconds(10));
        await app.AnswerAsync(blocker, "yes");

        await app.OutputAsync(Guid.Parse(await app.OutputAsync(run)));
        shop.Refunds.ShouldBe([7]);
    }
}
