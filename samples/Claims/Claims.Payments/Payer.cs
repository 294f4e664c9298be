using Claims.Contracts;

namespace Claims.Payments;

/// <summary>Pays a claim, and reverses the payout if a later step fails. A call that a crash has interrupted is repeated with the same key.</summary>
public sealed class Payer(IBank bank) : ICompensatingAgent<Payout, Receipt>
{
    public Task<Receipt> ExecuteAsync(Payout payout, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect("pay", EffectClass.Keyed, payout, (key, token) => bank.PayAsync(key, payout, token));

    public Task CompensateAsync(Payout payout, Receipt receipt, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect("reverse", EffectClass.Keyed, receipt, (key, token) => bank.ReverseAsync(key, receipt, token));
}
