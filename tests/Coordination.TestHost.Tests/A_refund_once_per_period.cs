using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests;

[Trait("kind", "security")]
public sealed class A_refund_once_per_period
{
    private static readonly AgentContract<Claim, string> Refunds = new("refunds");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Shares_its_order_s_total_with_the_other_runs_of_that_period()
    {
        await using var host = await StartAsync(TestDefaults.Newest);

        (await ClaimAsync(host, new(60))).ShouldBeNull();
        (await ClaimAsync(host, new(41))).ShouldBe(ReasonCode.AdmissionDenied);
        (await ClaimAsync(host, new(39, IsDeclined: true))).ShouldBe(ReasonCode.NonRetryable);
        (await ClaimAsync(host, new(40))).ShouldBeNull();
        (await ClaimAsync(host, new(100, Order: "other"))).ShouldBeNull();
        await host.AdvanceAsync(TimeSpan.FromDays(2), Token);
        (await ClaimAsync(host, new(100))).ShouldBeNull();
    }

    [Fact]
    public async Task That_is_undone_releases_its_own_amount_and_scope()
    {
        await using var host = await StartAsync(TestDefaults.Newest);
        await ClaimAsync(host, new(30));
        await ClaimAsync(host, new(70, Fails: true));

        (await ClaimAsync(host, new(30))).ShouldBe(ReasonCode.IdempotencyConflict);
        (await ClaimAsync(host, new(71))).ShouldBe(ReasonCode.AdmissionDenied);
        (await ClaimAsync(host, new(70))).ShouldBeNull();
    }

    [Theory, InlineData("0.6", false), InlineData("0.7", true)]
    public async Task Stays_guarded_under_earlier_defaults_or_if_its_undo_fails(string defaults, bool undoFails)
    {
        await using var host = await StartAsync(defaults);
        await ClaimAsync(host, new(70, Fails: true, UndoFails: undoFails));

        (await ClaimAsync(host, new(70))).ShouldBe(ReasonCode.IdempotencyConflict);
    }

    [Fact]
    public async Task That_was_in_doubt_stays_guarded_after_its_undo()
    {
        await using var host = await StartAsync(TestDefaults.Newest);
        var run = (await host.Runs.SubmitAsync(Refunds, new(70, Fails: true, IsLost: true), cancellationToken: Token)).RunId;
        await host.AdvanceAsync(TimeSpan.Zero, Token);
        var doubt = (await host.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem();
        await host.AnswerAsync(run, doubt.QuestionId, new { verdict = "happened" }, Token);
        (await host.RunToEndAsync(run, Token)).StandingActs.ShouldBeEmpty();

        (await ClaimAsync(host, new(70))).ShouldBe(ReasonCode.IdempotencyConflict);
        (await ClaimAsync(host, new(31))).ShouldBe(ReasonCode.AdmissionDenied);
    }

    private static Task<CoordinationTestHost> StartAsync(string defaults) =>
        CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddAgent<Refunder>(Refunds),
            new TestHostOptions { Defaults = defaults },
            Token
        );

    /// <summary>Returns the reason for which the run has failed, if it has.</summary>
    private static async Task<string?> ClaimAsync(CoordinationTestHost host, Claim claim)
    {
        var run = await host.Runs.SubmitAsync(Refunds, claim, cancellationToken: Token);
        var end = await host.RunToEndAsync(run.RunId, Token);
        return end.Status == RunInfo.Completed ? null : end.Reason;
    }

    private sealed record Claim(
        int Cents,
        string Order = "first",
        bool IsDeclined = false,
        bool IsLost = false,
        bool Fails = false,
        bool UndoFails = false
    );

    private sealed class Refunder : IAgent<Claim, string>, IUndoingAgent
    {
        private static readonly EffectTool Refund = new("refund")
        {
            Scope = ["order", "cents"],
            OncePer = TimeSpan.FromDays(1),
            Requires = new("order") { Equal = { ["order"] = "/id" }, AtMost = { ["cents"] = "/total" } },
        };

        public void Undo(UndoList undo) =>
            undo.Add(
                "refund",
                EffectClass.Keyed,
                (effect, _, _) => effect.Arguments<Claim>().UndoFails ? throw new PermanentFailure("Too late.") : Task.CompletedTask
            );

        public async Task<string> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Trust("order", new { Id = input.Order, Total = 100 });
            await context.Effect(
                Refund,
                input,
                (_, _) =>
                    input.IsDeclined ? throw new PermanentFailure("Declined.")
                    : input.IsLost ? throw new TimeoutException()
                    : Task.CompletedTask
            );
            return input.Fails ? throw new PermanentFailure("The ticket is closed.") : "Refunded.";
        }
    }
}
