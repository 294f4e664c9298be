using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <param name="Order">Names the case; the tests look for it in the bank's book.</param>
/// <param name="Way">How it is paid, one of the tools of <see cref="RefundAgent"/>, or what happens instead.</param>
/// <param name="Stop">Where the first process stands still (<see cref="Pace"/>); empty: nowhere.</param>
internal sealed record Refund(string Order, string Way, string Stop);

internal sealed record Receipt(string Order);

/// <summary>Pays refunds and takes them back. These are the agents that the stored work was begun with: it is finished with the same ones.</summary>
internal sealed class RefundAgent(Bank bank, Pace pace) : ICompensatingAgent<Refund, Receipt>
{
    // The calls were made when the data were: this bank forgets no key.
    private static readonly TimeSpan ForEver = TimeSpan.MaxValue;

    private static readonly Dictionary<string, EffectTool> Tools = new(StringComparer.Ordinal)
    {
        ["keyed"] = new("refund", EffectClass.Keyed)
        {
            Scope = ["order"],
            Timeout = TimeSpan.FromHours(1),
            KeyGoodFor = ForEver,
        },
        ["probed"] = new("booking", EffectClass.Probed) { Scope = ["order"], SettleTime = TimeSpan.Zero },
        ["final"] = new("transfer", EffectClass.Irreversible) { Scope = ["order"], Timeout = TimeSpan.FromHours(1) },
        ["voucher"] = new("voucher", EffectClass.Irreversible) { Scope = ["order"] },
        ["decided"] = new("payout", EffectClass.Keyed)
        {
            Scope = ["order"],
            Tier = "T1",
            KeyGoodFor = ForEver,
        },
    };

    private static readonly EffectTool Return = new("return", EffectClass.Keyed)
    {
        Scope = ["order"],
        Timeout = TimeSpan.FromHours(1),
        KeyGoodFor = ForEver,
    };

    public async Task<Receipt> ExecuteAsync(Refund input, AgentContext context, CancellationToken cancellationToken)
    {
        await pace.PassAsync("begun", input);
        switch (input.Way)
        {
            case "asked":
                context.Ask<string>("account", "Which account is to be credited?");
                break;
            case "refused":
                throw new PermanentFailure("The account is closed.");
            case "busy" when pace.IsMaking:
                throw new TransientFailure("The bank is busy.") { RetryAfter = TimeSpan.FromSeconds(30) };
        }
        var tool = Tools.GetValueOrDefault(input.Way, Tools["keyed"]);
        var receipt = await context.Effect(
            tool,
            input,
            (key, _) => PayAsync(input, tool.Class == EffectClass.Irreversible ? null : key),
            tool.Class == EffectClass.Probed ? (key, _) => Task.FromResult(Find(input, key)) : null,
            context.Decision
        );
        await pace.PassAsync("recorded", input);
        await pace.PassAsync(Pace.Later, input);
        return receipt;
    }

    public Task CompensateAsync(Refund input, Receipt output, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect(
            Return,
            input,
            async (key, _) =>
            {
                await pace.PassAsync("undoing", input);
                bank.TakeBack(input.Order, key);
                await pace.PassAsync("undone", input);
            }
        );

    private async Task<Receipt> PayAsync(Refund input, string? key)
    {
        await pace.PassAsync("intended", input);
        bank.Refund(input.Order, key);
        await pace.PassAsync("made", input);
        return input.Stop == "lost" && pace.IsMaking ? throw new IOException("The line broke.") : new Receipt(input.Order);
    }

    private ProbeAnswer<Receipt> Find(Refund input, string key) =>
        bank.Knows(key) ? new ProbeAnswer<Receipt>.Happened(new Receipt(input.Order)) : new ProbeAnswer<Receipt>.DidNotHappen();
}
