using System.Text.Json;
using Coordination.Contracts;
using Coordination.Sagas.Consensus;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

internal static class PayoutAgents
{
    public const string Paying = "paying";
    public const string Delegating = "delegating";
    public const string Reserving = "reserving";
    public const string Confirming = "confirming";
    private const string Reversing = "reversing";

    public static readonly string[] Types = [Paying, Delegating, Reserving, Confirming, Reversing];
    public static readonly string[] Voters = ["audit", "fraud", "treasury"];

    private static readonly AgentContract<Transfer, Reply> Payer = new(Paying);
    private static readonly AgentContract<Transfer, Reply> Reverser = new(Reversing);

    public static void AddTo(IServiceCollection services, Installation installation)
    {
        services
            .AddTransient(_ => installation.Ledger)
            .AddSingleton(new Checkout(TriesCard: installation.Defaults != "0.5"))
            .AddAgent<PayingAgent>(Payer)
            .AddAgent<ReversingAgent>(Reverser)
            .AddAgent<DelegatingAgent>(new AgentContract<Transfer, Reply>(Delegating))
            .AddAgent<ReservingAgent>(new AgentContract<Transfer, Reply>(Reserving))
            .AddAgent<ConfirmingAgent>(Confirming);
        Array.ForEach(Voters, voter => services.AddVoter<Voter>(voter));
    }

    public static void AddPolicy(ConsensusOptions consensus)
    {
        Array.ForEach(Voters, voter => consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter }));
        consensus.Policies.Add(
            new BallotPolicy
            {
                Name = "payout",
                Voters = [.. Voters],
                Approval = true,
            }
        );
    }

    /// <summary>A later build sends a memo, which changes the arguments of the reversal.</summary>
    private static Task<string> ReverseAsync(Transfer transfer, AgentContext context, Ledger ledger, Build build) =>
        context.Effect(
            new EffectTool("reverse", transfer.Reversal) { Scope = ["number"], SettleTime = TimeSpan.Zero },
            new { number = transfer.Number, memo = ledger.MemoOf(context.RootRunId, build.Memo) },
            (key, _) => ledger.ReverseAsync(context.RootRunId, key, honoursKey: transfer.Reversal == EffectClass.Keyed),
            transfer.Reversal == EffectClass.Probed ? (key, _) => ledger.ProbeAsync(context.RootRunId, key) : null
        );

    private static async Task<Reply> ConfirmAsync(AgentContext context, CancellationToken cancellationToken) =>
        await context.AskPersonAsync<bool>("confirm", new("Keep the payment?"), cancellationToken)
            ? new("kept")
            : throw new PermanentFailure("Declined.");

    private sealed record Checkout(bool TriesCard);

    private sealed class PayingAgent(Ledger ledger, Build build, Checkout checkout) : ICompensatingAgent<Transfer, Reply>
    {
        private static readonly EffectTool Pay = new("pay", EffectClass.Keyed)
        {
            Scope = ["payee", "number"],
            OncePer = TimeSpan.FromDays(90),
        };

        /// <summary>Where catching is handling, it tries a card twice, and then falls back. Its second request for the payment is a repeat.</summary>
        public async Task<Reply> ExecuteAsync(Transfer input, AgentContext context, CancellationToken cancellationToken)
        {
            for (var tries = 0; tries < 2 && checkout.TriesCard; tries++)
            {
                try
                {
                    await context.Effect("card", EffectClass.Keyed, null, (_, _) => ledger.ChargeCardAsync(context.RootRunId));
                }
                catch (EffectFailure failure) when (failure.InnerException is PermanentFailure) { }
            }

            await PayAsync();
            return new(await PayAsync());

            Task<string> PayAsync() =>
                context.Effect(Pay, input, (key, _) => ledger.PayAsync(context.RootRunId, key, input.Number, input.Currency));
        }

        public Task CompensateAsync(Transfer input, Reply output, AgentContext context, CancellationToken cancellationToken) =>
            input.Shape == Shape.ReversedByChild
                ? context.CallAsync("reverse", Reverser, input, cancellationToken)
                : ReverseAsync(input, context, ledger, build);
    }

    private sealed class ReversingAgent(Ledger ledger, Build build) : IAgent<Transfer, Reply>
    {
        public async Task<Reply> ExecuteAsync(Transfer input, AgentContext context, CancellationToken cancellationToken) =>
            new(await ReverseAsync(input, context, ledger, build));
    }

    private sealed class DelegatingAgent : IAgent<Transfer, Reply>
    {
        public async Task<Reply> ExecuteAsync(Transfer input, AgentContext context, CancellationToken cancellationToken)
        {
            var plan = Plan.Named("payment");
            plan.AddStep("pay", Payer, input, new() { Compensate = input.Shape == Shape.Child });
            await context.CallAsync("payment", plan, cancellationToken);
            return new("paid");
        }
    }

    private sealed class ReservingAgent(Ledger ledger, Build build) : IAgent<Transfer, Reply>, ICleanUpAgent<Transfer>
    {
        public async Task<Reply> ExecuteAsync(Transfer input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.CallAsync("payment", Payer, input, cancellationToken);
            return await ConfirmAsync(context, cancellationToken);
        }

        public Task CleanUpAsync(Transfer input, PerformedEffects effects, AgentContext context, CancellationToken cancellationToken) =>
            ReverseAsync(input, context, ledger, build);
    }

    private sealed class ConfirmingAgent : IAgent<JsonElement, Reply>
    {
        public Task<Reply> ExecuteAsync(JsonElement input, AgentContext context, CancellationToken cancellationToken) =>
            ConfirmAsync(context, cancellationToken);
    }

    private sealed class Voter : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For("pay"));
    }
}
