using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Workers;

namespace Theater;

public static class Agents
{
    public static AgentContract<Order, bool> Outing { get; } = new("outing");
    public static AgentContract<Order, bool> Seats { get; } = new("seats");
    public static AgentContract<Order, bool> Cashier { get; } = new("cashier");
    public static AgentContract<Order, bool> Refunds { get; } = new("refunds");
}

public sealed record Order(string Play, int Cents);

public enum Verdict
{
    Pay,
    Deny,
}

/// <summary>The system outside, which lists what was asked of it.</summary>
public sealed class BoxOffice
{
    private readonly ConcurrentQueue<string> calls = new();

    public string TakeCalls()
    {
        var taken = string.Join('+', calls);
        calls.Clear();
        return taken;
    }

    /// <summary>Refuses to release a seat for the play "Sealed".</summary>
    public Task CallAsync(string call)
    {
        if (call == "release Sealed")
            throw new PermanentFailure("The seat cannot be released.");
        calls.Enqueue(call);
        return Task.CompletedTask;
    }
}

/// <summary>A saga: it takes a seat and two drinks, and pays if the voters agree.</summary>
public sealed class Outing(BoxOffice office) : IAgent<Order, bool>, IUndoingAgent
{
    public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
    {
        await context.CallAsync("seat", Agents.Seats, input, plan => plan.Compensate().Timeout(TimeSpan.FromMinutes(5)), cancellationToken);
        foreach (var guest in (string[])["ada", "bo"])
            await context.Effect(new EffectTool("drink", EffectClass.Keyed) { Key = guest }, input, (_, _) => office.CallAsync("drink"));
        context.Show("stage", "paying");
        return await context.CallAsync(
            "pay",
            Agents.Cashier,
            input,
            plan => plan.Decision("tickets", "Pay?", allow: Verdict.Pay).Pivot(),
            cancellationToken
        );
    }

    public void Undo(UndoList undo) => undo.Add("drink", EffectClass.Idempotent, (_, _, _) => office.CallAsync("cancel drink"));
}

public sealed class Seats(BoxOffice office) : IAgent<Order, bool>, IUndoingAgent
{
    public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
    {
        var reserve = new EffectTool("reserve", EffectClass.Keyed) { Once = true };
        await context.Effect(reserve, input, (_, _) => office.CallAsync($"reserve {input.Play}"));
        context.Show("seat", "12A");
        return true;
    }

    public void Undo(UndoList undo) =>
        undo.Add("reserve", EffectClass.Keyed, (reserved, _, _) => office.CallAsync($"release {reserved.Arguments<Order>().Play}"));
}

public sealed class Cashier(BoxOffice office) : IAgent<Order, bool>
{
    public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
    {
        await context.Effect("charge", EffectClass.Keyed, input, (_, _) => office.CallAsync($"charge {input.Cents}"));
        return true;
    }
}

/// <summary>Refunds only the ticket that it trusts, and only after a person has agreed.</summary>
public sealed class Refunds(BoxOffice office) : IAgent<Order, bool>
{
    private static readonly EffectTool Refund = new("refund", EffectClass.Keyed)
    {
        Requires = new("ticket")
        {
            Equal = { ["play"] = "/play" },
            AtMost = { ["cents"] = "/cents" },
            Otherwise = WithoutFact.Refuse,
        },
    };

    public async Task<bool> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
    {
        context.Trust("ticket", new Order("Hamlet", 900));
        if (!await context.AskPersonAsync("agree", new PersonQuestion<bool>($"Refund {input.Cents}?"), cancellationToken))
            return false;
        try
        {
            await context.Effect(Refund, input, (_, _) => office.CallAsync($"refund {input.Cents}"));
            return true;
        }
        catch (EffectFailure)
        {
            return false;
        }
    }
}

public sealed class Clerk : IVoter
{
    public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(VoteAnswer.For(question.ReadSubject<Order>().Cents < 1_000 ? "Pay" : "Deny"));
}
