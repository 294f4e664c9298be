using Coordination.Contracts;

namespace Claims.Contracts;

/// <summary>The agents that the teams offer each other, each with its input and output.</summary>
public static class Agents
{
    public static AgentContract<Claim, ClaimResult> Claim { get; } = new("claim");

    public static AgentContract<Document, Facts> Reader { get; } = new("reader");

    public static AgentContract<Payout, Receipt> Payer { get; } = new("payer");

    public static AgentContract<Booking, Booked> Ledger { get; } = new("ledger");

    public static AgentContract<Line, Line> Chat { get; } = new("chat");
}
