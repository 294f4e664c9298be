using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>Nothing but its undoing begins for a run that has ended.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-01")]
[Trait("tier", "wide")]
public sealed class Runs_that_have_ended
{
    [Fact]
    public async Task Pay_nothing_when_their_agent_comes_back()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank();
        var worker = await fleet.WorkAsync(Payer.With(bank), "payer");
        await worker.StopAsync(ct);
        var runs = new List<Guid>();
        for (var i = 0; i < 12; i++)
            runs.Add(await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill($"{i}"), pivot: true)));
        await fleet.UntilAsync(12, "coord_v1_steps", "status = 'dispatched'");
        foreach (var run in runs)
            await fleet.Runs.CancelAsync(run, "eve", cancellationToken: ct);
        // Nobody has begun, so nobody is waited for.
        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "cancelled");
        (await fleet.CountAsync("coord_v1_steps", "in_doubt")).ShouldBe(0);

        await fleet.WorkAsync(Payer.With(bank), "payer");
        // What is submitted now comes behind all that was left in the queue.
        var last = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("last")));
        (await fleet.Runs.WaitAsync(last, Fleet.Soon, ct)).Status.ShouldBe("completed");

        bank.Begun.ShouldBe(["last"]);
        bank.Payments.ShouldBe(["last"]);
    }

    [Fact]
    public async Task Have_undone_what_was_done_before_a_pivot_that_nobody_began()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank();
        await fleet.WorkAsync(Payer.With(bank, type: "holder"), "holder");
        var payer = await fleet.WorkAsync(Payer.With(bank), "payer");
        await payer.StopAsync(ct);
        var run = await fleet.SubmitAsync(
            Plan.Named("order")
                .Step("hold", "holder", new Bill("hold"), compensateWith: "holder")
                .Step("pay", "payer", new Bill("pay"), after: ["hold"], pivot: true)
                .Within(TimeSpan.FromSeconds(3))
        );

        var end = await fleet.Runs.WaitAsync(run, Fleet.Soon, ct);

        (end.Status, string.Join(' ', end.Compensated)).ShouldBe(("expired", "hold"));
        bank.Undone.ShouldBe(["hold"]);
        (await fleet.CountAsync("coord_v1_steps", "in_doubt")).ShouldBe(0);
    }

    [Fact]
    public async Task Were_cancelled_right_after_their_submission_by_a_program_that_is_gone()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank { Pay = (_, token) => Task.Delay(Timeout.Infinite, token) };
        await fleet.WorkAsync(Payer.With(bank, agent => agent.Concurrency = 30), "payer");
        var runs = new List<Guid>();
        using (var program = fleet.Passer())
        {
            var client = program.Services.GetRequiredService<RunClient>();
            for (var i = 0; i < 30; i++)
            {
                runs.Add(
                    await client.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill($"{i}")).Build(), cancellationToken: ct)
                );
                await client.CancelAsync(runs[^1], "eve", cancellationToken: ct);
            }
        }

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "cancelled");
        bank.Payments.ShouldBeEmpty();
    }

    [Fact, Trait("run", "alone")]
    public async Task Are_heard_by_a_working_agent_within_two_seconds_whatever_waits_for_it()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank { Pay = (bill, token) => Task.Delay(bill.Name == "stopped" ? Timeout.Infinite : 20, token) };
        await fleet.WorkAsync(Payer.With(bank, agent => agent.Concurrency = 1), "payer");
        var run = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("stopped")));
        await Eventually.Until(() => bank.Begun.Count == 1, Fleet.Soon, "the agent to begin", ct);
        for (var i = 0; i < 200; i++)
            await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill($"{i}")));

        var asked = TimeProvider.System.GetUtcNow();
        await fleet.Runs.CancelAsync(run, "eve", cancellationToken: ct);
        await Eventually.Until(() => !bank.Stopped.IsEmpty, Fleet.Soon, "the agent to hear of it", ct);

        (bank.Stopped.First() - asked).ShouldBeLessThan(TimeSpan.FromSeconds(2));
        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("cancelled");
        bank.Payments.ShouldNotContain("stopped");
    }

    [Fact]
    public async Task Admit_no_effect_and_keep_the_end_of_one_under_way()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var (begun, ends) = (new TaskCompletionSource(), new TaskCompletionSource());
        // Pays whatever its token says: the journal has to stop it.
        var agent = new Stubborn(begun, ends);
        await fleet.WorkAsync(agent.Add, "stubborn");
        var run = await fleet.SubmitAsync(Plan.Named("two").Step("pay", "stubborn", new Bill("x")));
        await begun.Task.WaitAsync(Fleet.Soon, ct);

        await fleet.Runs.CancelAsync(run, "eve", force: true, cancellationToken: ct);
        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("cancelled");
        ends.SetResult();

        await Eventually.Until(
            async () => (await fleet.Effects.ListAsync(run, cancellationToken: ct)) is [{ Status: "succeeded" }],
            Fleet.Soon,
            "the end of the first payment to be written down",
            ct
        );
        await agent.Over.Task.WaitAsync(Fleet.Soon, ct);
        agent.Payments.ShouldBe(1);
        (await fleet.Effects.VerifyAsync(run, ct)).Fault.ShouldBeNull();
    }

    [Theory]
    [InlineData("did-not-happen", "notdone", 0)]
    [InlineData("compensate", "givenup", 1)]
    public async Task Take_a_person_s_word_about_what_is_in_doubt_and_offer_the_undoing(string verdict, string status, int undone)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank();
        await fleet.WorkAsync(Payer.With(bank, type: "holder"), "holder");
        var agent = new Stubborn(new TaskCompletionSource(), new TaskCompletionSource()) { Fails = true };
        await fleet.WorkAsync(agent.Add, "stubborn");
        var run = await fleet.SubmitAsync(
            Plan.Named("order")
                .Step("hold", "holder", new Bill("hold"), compensateWith: "holder")
                .Step("pay", "stubborn", new Bill("pay"), after: ["hold"], pivot: true)
        );
        await fleet.UntilAsync(1, "coord_v1_steps", "status = 'input-wait'");
        await fleet.Runs.CancelAsync(run, "eve", cancellationToken: ct);
        var end = await fleet.Runs.WaitAsync(run, Fleet.Soon, ct);
        // Nobody knows whether the point of no return is passed.
        (end.Status, end.Reason, end.Compensated.Count).ShouldBe(("cancelled", ReasonCode.InDoubt, 0));
        var doubt = (await fleet.Effects.ListAsync(run, "indoubt", cancellationToken: ct)).ShouldHaveSingleItem();

        await fleet.Runs.AnswerAsync(run, "pay", doubt.QuestionId, new { verdict }, "eve", ct);

        await Eventually.Until(() => bank.Undone.Count == undone, Fleet.Soon, "the undoing", ct);
        (await fleet.Effects.ListAsync(run, cancellationToken: ct)).Single(e => e.Key == doubt.Key).Status.ShouldBe(status);
        (await fleet.Effects.VerifyAsync(run, ct)).Fault.ShouldBeNull();
        await fleet.UntilAsync(0, "coord_v1_steps", "in_doubt");
        if (undone == 0)
        {
            await fleet.Runs.UndoAsync(run, "eve", "nothing was booked", ct);
            await Eventually.Until(() => bank.Undone.Count == 1, Fleet.Soon, "the undoing that was asked for", ct);
        }

        await fleet.UntilAsync(1, "coord_v1_history", "event = 'undo-ended'");
        (await fleet.Runs.GetAsync(run, ct))!.Status.ShouldBe("cancelled");
        (await fleet.Runs.GetAsync(run, ct))!.Compensated.ShouldBe(["hold"]);
    }
}
