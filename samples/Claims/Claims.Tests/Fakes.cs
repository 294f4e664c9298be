using System.Collections.Concurrent;
using System.Globalization;
using Claims.Assessment;
using Claims.Contracts;
using Claims.Payments;

namespace Claims.Tests;

/// <summary>Stands in for the documents team, whose agent is in Python.</summary>
internal sealed class FakeReader : IAgent<Document, Facts>
{
    public Task<Facts> ExecuteAsync(Document document, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(new Facts((long)(decimal.Parse(document.Text.Split('$')[1], CultureInfo.InvariantCulture) * 100), Doubtful: false));
}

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
