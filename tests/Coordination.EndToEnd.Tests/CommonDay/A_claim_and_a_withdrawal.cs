using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>A worker takes an attempt and its run takes it back, in two transactions that are open at the same time.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-01")]
public sealed class A_claim_and_a_withdrawal
{
    private static readonly TimeSpan Keep = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    [InlineData(false, false, false)]
    public async Task Meet_on_one_row_and_the_first_to_commit_wins(bool claimFirst, bool commits, bool withdrawn)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var attempt = new AttemptKey(Guid.CreateVersion7(), "pay", 1, Compensating: false, "payer", Envelope.DefaultTenant);
        await using var taking = fleet.Units.Create();
        await using var ending = fleet.Units.Create();
        var attempts = new Attempts(fleet.Units, () => ["payer"], TimeProvider.System);
        Task<bool> TakeAsync() => A_claim_and_a_withdrawal.TakeAsync(fleet, taking, attempt, ct);
        Task<bool> EndAsync() => attempts.WithdrawAsync(ending, attempt, Keep, force: false, ct).AsTask();

        var first = claimFirst ? TakeAsync() : EndAsync();
        (await first).ShouldBeTrue();
        var second = claimFirst ? EndAsync() : TakeAsync();
        await Eventually.Until(async () => await WaitingAsync(fleet) == 1, Fleet.Soon, "the second transaction to wait for the first", ct);
        second.IsCompleted.ShouldBeFalse();
        if (commits)
            await (claimFirst ? taking : ending).CommitAsync(ct);
        else
            await (claimFirst ? taking : ending).DisposeAsync();
        var won = await second;
        await (claimFirst ? ending : taking).CommitAsync(ct);

        // The second has it exactly when the first did not commit.
        won.ShouldBe(!commits);
        var row = $"run_id = '{attempt.RunId}' AND ";
        (await fleet.CountAsync("step_claim", row + "state = 'done' AND epoch = 0")).ShouldBe(withdrawn ? 1 : 0);
        (await fleet.CountAsync("step_claim", row + "state = 'open' AND epoch = 1")).ShouldBe(withdrawn ? 0 : 1);
        (await fleet.CountAsync("step_claim", row + "state = 'open' AND cancel_requested")).ShouldBe(claimFirst && commits ? 1 : 0);
    }

    private static async Task<long> WaitingAsync(Fleet fleet) =>
        (
            await fleet.Units.QueryAsync(
                new Statement("SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"),
                row => row.GetInt64(0)
            )
        )[0];

    /// <summary>The worker's side, its statement sent at once instead of with the commit.</summary>
    private static async Task<bool> TakeAsync(Fleet fleet, IUnitOfWork work, AttemptKey attempt, CancellationToken ct)
    {
        var envelopes = new EnvelopeFactory(
            new Sender
            {
                Type = "payer",
                Instance = "here",
                Build = "1",
            },
            TimeProvider.System
        );
        var claim = new StepClaim
        {
            Id = Guid.CreateVersion7(),
            Epoch = 1,
            Command = new ExecuteCommand
            {
                RunId = attempt.RunId,
                StepId = attempt.StepId,
                Attempt = attempt.Number,
                AgentType = attempt.AgentType,
                Input = JsonSerializer.SerializeToElement(1),
                TimeoutMs = 1_000,
            },
            Envelope = envelopes.Root(attempt.RunId),
            ClaimedAt = TimeProvider.System.GetUtcNow(),
            AskedAt = 0,
        };
        var take = new ClaimStore(fleet.Units, new ClaimOwner("worker", TimeSpan.FromSeconds(30)), TimeProvider.System).Taken(claim);
        return (await work.QueryAsync(new Statement(take.Text + " RETURNING 1", take.Parameters), row => row.GetInt32(0), ct)).Count == 1;
    }
}
