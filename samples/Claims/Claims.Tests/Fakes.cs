using System.Collections.Concurrent;
using Claims.Assessment;
using Claims.Contracts;
using Claims.Payments;

namespace Claims.Tests;

internal sealed class FakeMail : IMail
{
    public ConcurrentQueue<string> Sent { get; } = new();

    public Task SendAsync(string key, string to, string text, CancellationToken token)
    {
        Sent.Enqueue(text);
        return Task.CompletedTask;
    }
}

internal sealed class FakeBank : IBank
{
    public ConcurrentQueue<string> Orders { get; } = new();

    public Task<Receipt> PayAsync(string key, Payout payout, CancellationToken token)
    {
        Orders.Enqueue($"pay {payout.Cents}");
        return Task.FromResult(new Receipt($"R-{payout.ClaimId}"));
    }

    public Task ReverseAsync(string key, Receipt receipt, CancellationToken token)
    {
        Orders.Enqueue($"reverse {receipt.Id}");
        return Task.CompletedTask;
    }
}
