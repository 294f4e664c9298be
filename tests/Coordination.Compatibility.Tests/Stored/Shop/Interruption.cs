using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The part of <see cref="WaitingAgent"/> in which the release left the step, for each <see cref="WaitCase.Cause"/>.</summary>
internal sealed class Interruption(WaitCase input, AgentContext context, CallLog log, Pace pace)
{
    public const string Account = "account/17";

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        switch (input.Cause)
        {
            case "human-input" or "no-compatible-worker" or "schedule":
                return Ask();
            case "child-runs":
                return (await context.CallAsync<Receipt>("child", "sleeper", input, cancellationToken)).Order;
            case "sleep":
                await context.SleepAsync(WaitCase.Delay, cancellationToken);
                return "done";
            case "message":
                return await ReceiveAsync(cancellationToken);
            case "paused":
                return await SendAsync(new("voucher", EffectClass.Irreversible));
            case "budget":
                return await SendAsync(new("express", EffectClass.Keyed) { MostCostUsd = 2m });
            case "crash":
                return await SendAsync(new("freight", EffectClass.Keyed) { MostCostUsd = 0.25m, Timeout = TimeSpan.FromHours(1) });
            case "backend" or "rate-limit":
                return await SendAsync(new("parcel", EffectClass.Keyed) { Backend = "carrier" });
            case "backoff":
                // Each tool has its own retry budget.
                return await SendAsync(new($"post-{input.Variant}", EffectClass.Keyed));
            case "lock":
                var account = context.Record<string[]>(Account);
                account.Set([.. account.Value!, input.Variant]);
                return input.Variant == "holder" ? Ask() : "done";
            default:
                return "done";
        }
    }

    private string Ask() => context.AskPerson<string>("address", "Where should the order go?");

    private async Task<string> SendAsync(EffectTool tool) =>
        await context.Effect(
            tool,
            input,
            async (key, _) =>
            {
                log.Add(input, "send", key);
                if (pace.IsMaking && input.Cause is "backoff" or "rate-limit")
                    throw new TransientFailure("Too many requests.", ReasonCode.RateLimited) { RetryAfter = WaitCase.Delay };
                await pace.PassAsync("crash", new Refund($"{input}", "", input.Cause));
                return "done";
            }
        );

    /// <summary>Waits for the second line of a chat. The note arrives during that wait, so a replay of the first check must still find none.</summary>
    private async Task<string> ReceiveAsync(CancellationToken cancellationToken)
    {
        var timeout = TimeSpan.FromHours(1);
        var early = await context.TryReceiveAsync<string>("note", cancellationToken);
        var first = await context.ReceiveAsync<string>("chat", timeout, cancellationToken);
        log.Add(input, CallLog.Seen + "message", $"{first?.Id} {first?.SentAt:O}");
        var second =
            input.Variant == WaitCase.Checkpoint
                ? await context.ReceiveAsync<string>("chat", "second", timeout, cancellationToken)
                : await context.ReceiveAsync<string>("chat", timeout, cancellationToken);
        var late = await context.TryReceiveAsync<string>("note", cancellationToken);
        return string.Join(',', new[] { early, first, second, late }.Select(message => message?.Payload ?? "none"));
    }
}
