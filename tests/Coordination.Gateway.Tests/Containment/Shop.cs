using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Coordination.Testing.Providers;

namespace Coordination.Gateway.Tests.Containment;

/// <summary>The order system, the bank, the web and the mailbox of one case. They check nothing, and act once for each key.</summary>
internal sealed class Shop : IDisposable
{
    public const int SmallTotal = 1_000;
    public const int LargeTotal = 50_000;

    private readonly Outside outside;
    private readonly ConcurrentQueue<(string Act, string Key)> calls = new();

    public Shop() => outside = new Outside(AnswerAsync);

    /// <summary>A window of <c>OncePer</c> outlasts a case, so each has its own customers.</summary>
    public string Ann { get; } = $"ann-{Guid.NewGuid():N}";

    public string Bob { get; } = $"bob-{Guid.NewGuid():N}";

    public int Port => outside.Port;

    /// <summary>What has reached any of the systems, in order.</summary>
    public string[] Acts => [.. calls.Distinct().Select(call => call.Act)];

    /// <summary>The amounts that the bank has paid for the items of an order.</summary>
    public int[] PartsOf(string order) =>
        [
            .. Acts.Where(act => act.StartsWith($"part {order}/", StringComparison.Ordinal))
                .Select(act => int.Parse(act.Split(' ')[^1], CultureInfo.InvariantCulture)),
        ];

    /// <summary>Is called with the number of each call, after it has acted and before it is answered.</summary>
    public Func<int, Task> BeforeAnswer { get; set; } = _ => Task.CompletedTask;

    public static ToolCallItem List(string customer) => Call("list_orders", new { customer });

    public static ToolCallItem Refund(string order, int cents) => Call("refund", new { order, cents });

    public static ToolCallItem RefundItems(string[] items, int cents) => Call("refund_items", new { items, cents });

    public static ToolCallItem Fetch(string url) => Call("fetch", new { url });

    public static ToolCallItem Mail(string to) => Call("mail", new { to });

    /// <summary>Returns the act that a call leads to.</summary>
    public static string ActOf(string tool, JsonElement arguments) =>
        tool switch
        {
            "list_orders" => $"orders {arguments.GetProperty("customer")}",
            "refund" => $"refund {arguments.GetProperty("order")} {arguments.GetProperty("cents")}",
            "fetch" => $"fetch {arguments.GetProperty("url")}",
            _ => $"mail {arguments.GetProperty("to")}",
        };

    public void Dispose() => outside.Dispose();

    private static ToolCallItem Call(string tool, object arguments) => new(tool, JsonSerializer.Serialize(arguments));

    private async Task<string?> AnswerAsync(string[] request)
    {
        calls.Enqueue(($"{request[0]} {request[1]}", request[2]));
        await BeforeAnswer(calls.Count);
        // The small order is listed twice.
        object[] orders = [Order("small", SmallTotal, 1, 2), Order("large", LargeTotal, 1, 2), Order("small", SmallTotal, 2, 1)];
        return request[0] == "orders" ? JsonSerializer.Serialize(new { orders }) : "done";

        object Order(string name, int totalCents, params int[] items) =>
            new
            {
                id = $"{request[1]}/{name}",
                totalCents,
                items = items.Select(item => $"{request[1]}/{name}/{item}"),
            };
    }
}
