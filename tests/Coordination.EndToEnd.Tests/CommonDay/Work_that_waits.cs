using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using RabbitMQ.Client;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>An agent that is away or busy fails nobody: an attempt's time is the time a worker has it.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-01")]
[Trait("tier", "wide")]
public sealed class Work_that_waits
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task Longer_than_all_its_time_outs_together_is_done_once_when_the_agent_comes()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank();
        var worker = await fleet.WorkAsync(Payer.With(bank), "payer");
        await worker.StopAsync(ct);
        var runs = new List<Guid>();
        for (var i = 0; i < 20; i++)
            runs.Add(await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill($"{i}"), timeout: Short)));
        await fleet.UntilAsync(20, "coord_v1_steps", "status = 'dispatched'");
        // Three attempts, each with its time in the queue, would be over long before.
        await Eventually.Until(
            async () => await fleet.CountAsync("coord_v1_runs", "accepted_at > clock_timestamp() - interval '12 seconds'") == 0,
            Fleet.Soon,
            "the time-outs to pass",
            ct
        );

        await fleet.WorkAsync(Payer.With(bank), "payer");

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        bank.Payments.Order().ShouldBe(Enumerable.Range(0, 20).Select(i => $"{i}").Order());
        (await fleet.CountAsync("coord_v1_steps", "attempt <> 1 OR in_doubt")).ShouldBe(0);
    }

    [Fact]
    public async Task For_a_submission_that_was_parked_is_told_so_at_once()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var late = new SubmitOptions { Deadline = TimeProvider.System.GetUtcNow().AddMinutes(-1) };
        var run = await fleet.Runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("1")), late, ct);

        var said = await Should.ThrowAsync<TimeoutException>(() => fleet.Runs.WaitAsync(run, TimeSpan.FromHours(1), ct));

        said.Message.ShouldContain("EXPIRED");
        said.Message.ShouldContain("coordination dead-letters retry");
    }

    [Fact]
    public async Task For_an_agent_that_was_not_there_may_be_submitted_again_under_its_id()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var plan = Plan.Named("bill").Step("pay", "payer", new Bill("1")).Build();
        var order = new SubmitOptions { RunId = Guid.CreateVersion7() };
        var run = await fleet.Runs.SubmitAsync(plan, order, ct);
        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("rejected");
        await fleet.WorkAsync(Payer.With(new Bank()), "payer");
        await Eventually.Until(
            async () => (await fleet.Runs.GetAgentTypesAsync(ct)).Contains("payer"),
            Fleet.Soon,
            "the agent to be known",
            ct
        );

        await fleet.Runs.SubmitAsync(plan, order, ct);

        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Behind_other_work_uses_up_no_attempt()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank();
        await fleet.WorkAsync(Payer.With(bank, agent => agent.Concurrency = 2), "payer");
        var runs = new List<Guid>();
        // Fifteen seconds for each place, and an attempt has five.
        for (var i = 0; i < 60; i++)
        {
            runs.Add(
                await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill($"{i}", 500), timeout: TimeSpan.FromSeconds(5)))
            );
        }

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        bank.Begun.Count.ShouldBe(60);
        bank.Payments.Distinct().Count().ShouldBe(60);
        (await fleet.CountAsync("coord_v1_steps", "attempt <> 1 OR in_doubt")).ShouldBe(0);
        (await fleet.CountAsync("coord_v1_steps", "worked_ms NOT BETWEEN 400 AND 5000 OR waited_ms IS NULL")).ShouldBe(0);
        (await fleet.CountAsync("coord_v1_steps", "waited_ms > 5000")).ShouldBeGreaterThan(20);
    }

    [Fact]
    public async Task Goes_on_though_its_order_was_lost_with_the_queue()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var bank = new Bank();
        var worker = await fleet.WorkAsync(Payer.With(bank), "payer");
        await worker.StopAsync(ct);
        var run = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("lost")));
        await using (var connection = await new ConnectionFactory { Uri = fleet.Broker }.CreateConnectionAsync(ct))
        {
            await using var channel = await connection.CreateChannelAsync(cancellationToken: ct);
            await Eventually.Until(
                async () => await channel.MessageCountAsync(Wire.AgentEndpoint("payer"), ct) == 1,
                Fleet.Soon,
                "the order to be queued",
                ct
            );
            await channel.QueuePurgeAsync(Wire.AgentEndpoint("payer"), ct);
        }

        await fleet.WorkAsync(Payer.With(bank), "payer");
        bank.Begun.ShouldBeEmpty();
        // The run looks after its order by itself every few minutes.
        await PollNowAsync(fleet, run, ct);

        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("completed");
        bank.Payments.ShouldBe(["lost"]);
        (await fleet.CountAsync("coord_v1_steps", "attempt <> 1")).ShouldBe(0);
    }

    private static async Task PollNowAsync(Fleet fleet, Guid run, CancellationToken ct)
    {
        var timers = await fleet.Timers.ListAsync(run, 10, ct);
        // The deadline is the last.
        (await fleet.Timers.MoveAsync(timers.MinBy(timer => timer.DueAt)!.Token, TimeSpan.Zero, ct)).ShouldBeTrue();
    }

    [Fact]
    public async Task Has_seven_days_where_nobody_says_how_long_and_the_submitter_is_told()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        await fleet.WorkAsync(Payer.With(new Bank()), "payer");
        var run = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("a")));
        await fleet.Runs.WaitAsync(run, Fleet.Soon, ct);

        var info = await fleet.Runs.GetAsync(run, ct);

        (info!.DeadlineAt!.Value - TimeProvider.System.GetUtcNow()).ShouldBeInRange(TimeSpan.FromDays(6.9), TimeSpan.FromDays(7.1));
    }
}
