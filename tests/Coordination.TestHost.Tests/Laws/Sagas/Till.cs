using System.Collections.Concurrent;
using System.Net;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The bank of the sagas. It honours idempotency keys, and can delay its reply to one payment or refund.</summary>
internal sealed class Till
{
    public const string Charge = "charge";
    public const string Wire = "wire";
    public const string Wallet = "wallet";
    public const string Mail = "mail";

    private readonly ConcurrentDictionary<string, (Guid Root, string Tool)> payments = new();
    private readonly ConcurrentDictionary<string, bool> refunds = new();
    private (int Count, TaskCompletionSource Reached, Task Reply)? delay;
    private (TaskCompletionSource Reached, Task Reply)? refundDelay;

    /// <summary>Delays the reply to the payment that follows <paramref name="earlier"/> others, and completes when that payment is made.</summary>
    public Task DelayAsync(int earlier, Task reply)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        delay = (payments.Count + earlier + 1, reached, reply);
        return reached.Task;
    }

    /// <summary>Delays the reply to the next refund, and completes when that refund is made.</summary>
    public Task DelayRefundAsync(Task reply)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        refundDelay = (reached, reply);
        return reached.Task;
    }

    public Task PayAsync(Guid root, string tool, string key)
    {
        payments.TryAdd(key, (root, tool));
        return delay is var (count, reached, reply) && payments.Count == count && reached.TrySetResult() ? reply : Task.CompletedTask;
    }

    /// <summary>Sends a mail, which has no idempotency key, and then fails to log it. Nothing leaves the process.</summary>
    public async Task MailAsync(Guid root, CancellationToken token)
    {
        await PayAsync(root, Mail, key: $"{Guid.NewGuid()}");
        using var http = new HttpMessageInvoker(new EffectHttpHandler(new BusyLog()));
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://log.invalid/");
        using var response = await http.SendAsync(request, token);
        response.EnsureSuccessStatusCode();
    }

    public Task RefundAsync(string key)
    {
        refunds[key] = true;
        return refundDelay is var (reached, reply) && reached.TrySetResult() ? reply : Task.CompletedTask;
    }

    /// <summary>Counts the payments of a run tree.</summary>
    public int Count(Guid root, string tool, bool refunded) =>
        payments.Count(payment => payment.Value == (root, tool) && refunds.ContainsKey(payment.Key) == refunded);

    private sealed class BusyLog : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.TooManyRequests));
    }
}
