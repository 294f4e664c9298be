using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.AI;

namespace Helpdesk;

public static class Agents
{
    public static AgentContract<Line, Line> Chat { get; } = new("chat");
    public static AgentContract<Ticket, Quote> Pricer { get; } = new("pricer");
    public static AgentContract<Quote, Line> Payer { get; } = new("payer", version: 2);
    public static AgentContract<Ticket, Line> Refunder { get; } = new("refunder");
}

public sealed record Line(string Text);

public sealed record Ticket(string Id);

public sealed record Quote(string TicketId, long Cents);

public sealed record TicketPaid(string TicketId, long Cents);

public enum Verdict
{
    Pay,
    Deny,
}

public sealed class Payout
{
    public int Id { get; set; }
    public long Cents { get; set; }
}

public sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
{
    public DbSet<Payout> Payouts => Set<Payout>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddEffectReceipts();
}

/// <summary>Repeats the whole conversation, and counts its letters in the state.</summary>
public sealed class ChatAgent : IAgent<Line, Line>
{
    public Task<Line> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
    {
        var (conversation, letters) = (context.Conversation, context.Conversation.State<int>());
        conversation.History.Add(new ChatMessage(ChatRole.User, input.Text));
        letters.Set(letters.Value + input.Text.Length);
        var said = string.Join('+', conversation.History.Select(message => message.Text));
        return Task.FromResult(new Line($"{conversation.Key} turn {conversation.Turn} {said} {letters.Value}"));
    }
}

public sealed class Pricer : IAgent<Ticket, Quote>
{
    public Task<Quote> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(new Quote(input.Id, 4_200));
}

public sealed class Payer : IAgent<Quote, Line>
{
    public async Task<Line> ExecuteAsync(Quote input, AgentContext context, CancellationToken cancellationToken)
    {
        await context.Transaction<Ledger>("book", input, async (db, token) => await db.AddAsync(new Payout { Cents = input.Cents }, token));
        context.Emit(new TicketPaid(input.TicketId, input.Cents));
        return new Line($"paid {input.Cents}");
    }
}

/// <summary>Pays a ticket unless a person objects within two days.</summary>
public sealed class Refunder : IAgent<Ticket, Line>
{
    public async Task<Line> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
    {
        var quote = await context.CallAsync("quote", Agents.Pricer, input, cancellationToken);
        var question = new PersonQuestion<bool>("Pay?")
        {
            Subject = quote,
            Assignee = "finance",
            Default = (TimeSpan.FromDays(2), true),
        };
        return await context.AskPersonAsync("approve", question, cancellationToken)
            ? await context.CallAsync("pay", Agents.Payer, quote, cancellationToken)
            : new Line("denied");
    }
}

public sealed class Judge : IAgent<Ticket, Line>
{
    public async Task<Line> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
    {
        using var branch = context.Branch(input.Id);
        var vote = await context.VoteAsync<Verdict>("verdict", "refunds", "Pay the ticket?", input, cancellationToken);
        return new Line($"{vote.Choice}");
    }
}

/// <summary>A setting that a deployment changes while a step waits.</summary>
public sealed class Tariff
{
    public string Currency { get; set; } = "EUR";
}

public sealed class Biller(Tariff tariff) : IAgent<Ticket, Line>
{
    public async Task<Line> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
    {
        var currency = tariff.Currency;
        var cents = await context.Read("price", new { currency }, _ => Task.FromResult(700));
        await context.Effect("bill", EffectClass.Keyed, new { cents }, (_, _) => Task.CompletedTask);
        return new Line(await context.AskPersonAsync("note", new PersonQuestion<string>("Any note?"), cancellationToken));
    }
}
