using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("kind", "security")]
public sealed class When_runs_of_a_team_share_a_limit
{
    private const int Runs = 8;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_undo_releases_its_amount_and_simultaneous_refunds_stay_within_the_total()
    {
        await using var installation = new TeamInstallation();
        await installation.InstallAsync();
        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        await installation.StartHostAsync(_ => { });
        var bank = new Bank();
        var team = await installation.StartAsync(
            "green",
            services => services.AddSingleton(bank).AddAgent<Refunder>(TeamInstallation.Vacant)
        );
        var runs = team.Services.GetRequiredService<RunClient>();
        await ClaimAsync(new(40, Fails: true));
        bank.Payments.ShouldBe([40, -40]);

        var ends = await Task.WhenAll(Enumerable.Range(40, Runs).Select(cents => ClaimAsync(new(cents, Fails: false))));

        bank.Payments.Sum().ShouldBeInRange(81, 100);
        ends.Count(end => end.Reason == ReasonCode.AdmissionDenied).ShouldBe(Runs - 2);

        async Task<RunInfo> ClaimAsync(Claim claim)
        {
            var run = await runs.SubmitAsync(Plan.Named("claim").Step("refund", TeamInstallation.Vacant, claim), null, Cancel);
            return await runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel);
        }
    }

    private sealed record Claim(int Cents, bool Fails);

    private sealed class Bank
    {
        private readonly TaskCompletionSource all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int arrived;

        public ConcurrentQueue<int> Payments { get; } = new();

        public Task MeetAsync()
        {
            if (Interlocked.Increment(ref arrived) == Runs)
                all.SetResult();
            return all.Task;
        }

        public Task PayAsync(int cents)
        {
            Payments.Enqueue(cents);
            return Task.CompletedTask;
        }
    }

    private sealed class Refunder(Bank bank) : IAgent<Claim, bool>, IUndoingAgent
    {
        private static readonly EffectTool Refund = new("refund", EffectClass.Keyed)
        {
            Scope = ["cents"],
            OncePer = TimeSpan.FromDays(1),
            Requires = new("order") { AtMost = { ["cents"] = "/total" } },
        };

        public void Undo(UndoList undo) =>
            undo.Add("refund", EffectClass.Keyed, (effect, _, _) => bank.PayAsync(-effect.Arguments<Claim>().Cents));

        public async Task<bool> ExecuteAsync(Claim input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Trust("order", new { Total = 100 });
            if (!input.Fails)
                await bank.MeetAsync();
            await context.Effect(Refund, input, (_, _) => bank.PayAsync(input.Cents));
            return input.Fails ? throw new PermanentFailure("The ticket is closed.") : true;
        }
    }
}
