using System.Collections.Concurrent;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.CommonDay;

public sealed record Bill(string Name, int WorkMs = 0);

public sealed record Paid(string Name);

/// <summary>The target, as it counts what reached it.</summary>
internal sealed class Bank
{
    public ConcurrentQueue<string> Payments { get; } = new();

    public ConcurrentQueue<string> Begun { get; } = new();

    public ConcurrentQueue<string> Undone { get; } = new();

    public ConcurrentQueue<DateTimeOffset> Stopped { get; } = new();

    /// <summary>What a payment does before it is made.</summary>
    public Func<Bill, CancellationToken, Task> Pay { get; set; } = (bill, token) => Task.Delay(bill.WorkMs, token);

    /// <summary>What is left to do after it, by the number of the attempt.</summary>
    public Action<int> After { get; set; } = _ => { };
}

/// <summary>Pays a bill, and can take the money back.</summary>
internal sealed class Payer(Bank bank) : ICompensatingAgent<Bill, Paid>
{
    public static readonly EffectTool Pay = new("pay", EffectClass.Irreversible) { Scope = ["name"] };

    public async Task<Paid> ExecuteAsync(Bill input, AgentContext context, CancellationToken cancellationToken)
    {
        bank.Begun.Enqueue(input.Name);
        try
        {
            await bank.Pay(input, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // Not by a callback of the token: this method may end, and take it away, before its turn has come.
            bank.Stopped.Enqueue(TimeProvider.System.GetUtcNow());
            throw;
        }

        var paid = await context.Effect(
            Pay,
            new { input.Name },
            (_, _) =>
            {
                bank.Payments.Enqueue(input.Name);
                return Task.FromResult(new Paid(input.Name));
            }
        );
        bank.After(context.Attempt);
        return paid;
    }

    public Task CompensateAsync(Bill input, Paid output, AgentContext context, CancellationToken cancellationToken)
    {
        bank.Undone.Enqueue(input.Name);
        return Task.CompletedTask;
    }

    public static Action<IServiceCollection> With(Bank bank, Action<AgentOptions>? options = null, string type = "payer") =>
        services =>
        {
            services.AddSingleton(bank);
            services.AddAgent<Payer>(type, options);
        };
}
