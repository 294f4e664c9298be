using System.Collections.Concurrent;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Manual.Core;

public record Item(string Id, string Name, int Cents);

public record Order(string Id, int Cents, Item[] Items);

/// <summary>Stands in for the shop's services and its bank in docs/core, and logs each call.</summary>
public sealed class Shop
{
    private readonly ConcurrentQueue<string> lines = [];
    private readonly HashSet<string> keys = [];

    public IReadOnlyList<string> Lines => [.. lines];

    public bool Declines { get; set; }

    /// <summary>The bank pays this amount, and then loses the connection.</summary>
    public int? LosesResponseFor { get; set; }

    public void Log(string line) => lines.Enqueue(line);

    public Task<int> FeeAsync()
    {
        Log("shop: the return fee is 300");
        return Task.FromResult(300);
    }

    public Task<bool> InspectAsync(Item item)
    {
        var isIntact = item.Name == "cup";
        Log($"shop: the {item.Name} is {(isIntact ? "intact" : "used")}");
        return Task.FromResult(isIntact);
    }

    public Task RefundAsync(string key, int cents)
    {
        if (Declines)
        {
            Log($"bank: declines {cents}");
            throw new PermanentFailure("The card has expired.");
        }
        if (!keys.Add(key))
        {
            Log("bank: knows this key, and does not pay again");
            return Task.CompletedTask;
        }
        Log($"bank: refunds {cents}");
        if (cents != LosesResponseFor)
            return Task.CompletedTask;
        Log("bank: the response is lost");
        throw new IOException("The connection is lost.");
    }

    public Task VoucherAsync(string key, int cents) => OnceAsync(key, $"shop: sends a voucher for {cents}");

    public Task RestockAsync(string key, Item item) => OnceAsync(key, $"shop: restocks the {item.Name}");

    public Task UnstockAsync(string key, Item item) => OnceAsync(key, $"shop: unstocks the {item.Name}");

    public Task MailAsync(string key) => OnceAsync(key, "shop: mails the customer");

    private Task OnceAsync(string key, string line)
    {
        if (keys.Add(key))
            Log(line);
        return Task.CompletedTask;
    }
}
