using Claims.Contracts;

namespace Claims.Payments;

/// <summary>A bank that carries out one order for each idempotency key.</summary>
public interface IBank
{
    Task<Receipt> PayAsync(string key, Payout payout, CancellationToken token);

    Task ReverseAsync(string key, Receipt receipt, CancellationToken token);
}

/// <summary>Stands in for a bank.</summary>
internal sealed class LoggedBank(ILogger<LoggedBank> log) : IBank
{
    public Task<Receipt> PayAsync(string key, Payout payout, CancellationToken token)
    {
        log.LogInformation("Paid {Cents} cents for claim {Claim}, receipt {Receipt}", payout.Cents, payout.ClaimId, key);
        return Task.FromResult(new Receipt(key));
    }

    public Task ReverseAsync(string key, Receipt receipt, CancellationToken token)
    {
        log.LogInformation("Reversed receipt {Receipt}", receipt.Id);
        return Task.CompletedTask;
    }
}
