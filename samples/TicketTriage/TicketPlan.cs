using TicketTriage.Agents;
using TicketTriage.Tickets;

namespace TicketTriage;

/// <summary>
/// What is done with every ticket.
/// <code>
///            ┌─ policy ─┐
///   triage ──┼─ fraud ──┼── decide ── hold ── refund ── reply
///            └─ mood ───┘              ↺ compensated when refund fails
/// </code>
/// Each step is given only what it needs. The three that read the customer's words cannot act; those that act never see them.
/// </summary>
public static class TicketPlan
{
    public static RunPlan For(Ticket ticket)
    {
        var (id, order, text) = (ticket.Id, ticket.Order, new TicketText(ticket.Subject, ticket.Body));
        var fraudInput = new FraudInput(text, order?.AmountCents ?? 0, ticket.Chargebacks);
        var plan = Plan.Named("ticket-triage");
        var triage = plan.AddStep("triage", TriageAgent.Contract, text);
        var policy = plan.AddStep("policy", PolicyAgent.Contract, () => new(triage.Output, order, ticket.ReceivedAt));
        var fraud = plan.AddStep("fraud", FraudAgent.Contract, fraudInput, new() { After = [triage] });
        var mood = plan.AddStep("mood", MoodAgent.Contract, text, new() { After = [triage] });
        var decide = plan.AddStep("decide", DecideAgent.Contract, () => new(order, policy.Output, fraud.Output, mood.Output));
        var hold = plan.AddStep("hold", HoldAgent.Contract, () => new(id, order, decide.Output), new() { Compensate = true });
        var refund = plan.AddStep("refund", RefundAgent.Contract, () => new(id, order, hold.Output), new() { Pivot = true });
        plan.AddStep(
            "reply",
            ReplyAgent.Contract,
            () => new(id, ticket.Customer, ticket.Subject, triage.Output, decide.Output, mood.Output, hold.Output, refund.Output),
            // The order of dependencies is part of a plan's identity, and stored runs have this one.
            new() { After = [triage, mood, hold, refund], Optional = true }
        );
        return plan.Build();
    }
}
