using Claims.Assessment;
using Claims.Contracts;
using Claims.Payments;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using First = Claims.Contracts;

namespace Coordination.Host.Tests.Samples;

/// <summary>A second release of samples/Claims. Two records gain an optional member, and a second version of the payer pays in other currencies.</summary>
internal static class NextClaimsRelease
{
    public static AgentContract<Claim, ClaimResult> ClaimContract { get; } = new("claim");

    public static AgentContract<Document, Facts> ReaderContract { get; } = new("reader");

    public static AgentContract<PayoutV2, Receipt> PayerV2Contract { get; } = new("payer", version: 2);

    public static void AddAssessment(IServiceCollection services) =>
        services
            .AddSingleton<IChatClient, ScriptedModel>()
            .AddModelPrice(ScriptedModel.Name, ModelPrice.FromUsd(2, 8))
            .AddAgent<NextClaimAgent>(ClaimContract)
            .AddAgent<NextReader>(ReaderContract)
            .AddVoter<Reviewer>("coverage")
            .AddVoter<Reviewer>("fraud")
            .AddVoter<Reviewer>("pricing");

    public static void AddPayerV2(IServiceCollection services, IBank bank) =>
        services.AddKeyedSingleton("v2", bank).AddAgent<PayerV2>(PayerV2Contract);

    public sealed record Claim(string Id, string Customer, IReadOnlyList<Document> Documents, string? Currency = null);

    public sealed record Document(string Text, string? Language = null);

    public sealed record PayoutV2(string ClaimId, string Account, long MinorUnits, string Currency);

    private sealed class NextClaimAgent(IChatClient model) : IAgent<Claim, ClaimResult>
    {
        public async Task<ClaimResult> ExecuteAsync(Claim claim, AgentContext context, CancellationToken token)
        {
            var facts = await Task.WhenAll(claim.Documents.Select((one, i) => context.CallAsync($"doc:{i}", ReaderContract, one, token)));
            var review = await context.Ask<Review>(model, Prompts.Assess(facts));

            // The approval is unchanged. No test lasts until the reminder.
            if (!await new ClaimAgent(model, mail: null!).ApproveAsync(claim.Id, review, context, token))
                return new(claim.Id, "denied", 0);

            var settle = Plan.Named("settle");
            var pay = claim.Currency is { } currency
                ? settle.AddStep("pay", PayerV2Contract, new(claim.Id, claim.Customer, review.Cents, currency), new() { Compensate = true })
                : settle.AddStep("pay", First.Agents.Payer, new(claim.Id, claim.Customer, review.Cents), new() { Compensate = true });
            settle.AddStep("book", First.Agents.Ledger, () => new(claim.Id, review.Cents, pay.Output.Id));
            await context.CallAsync("settle", settle, token);
            context.Emit(new ClaimFinished(claim.Id, "paid"));
            return new(claim.Id, "paid", review.Cents);
        }
    }

    private sealed class NextReader : IAgent<Document, Facts>
    {
        public Task<Facts> ExecuteAsync(Document document, AgentContext context, CancellationToken token) =>
            Task.FromResult(FirstReader.Read(document.Text));
    }

    private sealed class PayerV2([FromKeyedServices("v2")] IBank bank) : ICompensatingAgent<PayoutV2, Receipt>
    {
        public Task<Receipt> ExecuteAsync(PayoutV2 payout, AgentContext context, CancellationToken token) =>
            context.Effect(
                "pay",
                EffectClass.Keyed,
                payout,
                (key, stop) => bank.PayAsync(key, new(payout.ClaimId, payout.Account, payout.MinorUnits), stop)
            );

        public Task CompensateAsync(PayoutV2 payout, Receipt receipt, AgentContext context, CancellationToken token) =>
            context.Effect("reverse", EffectClass.Keyed, receipt, (key, stop) => bank.ReverseAsync(key, receipt, stop));
    }
}
