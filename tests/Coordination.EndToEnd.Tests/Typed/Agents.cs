using System.Text.Json.Serialization;
using Coordination.Contracts;

namespace Coordination.EndToEnd.Tests.Typed;

public static class Agents
{
    public static AgentContract<Payout, Receipt> Payer { get; } = new("payer");
    public static AgentContract<Booking, Booking> Ledger { get; } = new("ledger");
    public static AgentContract<Payout, string?> Clerk { get; } = new("clerk");
}

public sealed record Payout(string Claim, long Cents, int Copies = 1)
{
    public string? Note { get; init; }
}

public sealed record Receipt([property: JsonPropertyName("ref/no")] string Id, int Cents, List<string> Lines)
{
    [JsonIgnore]
    public string Secret { get; init; } = "";
}

public sealed record Booking(string Claim, long Cents, string ReceiptId, string Currency = "EUR")
{
    public IReadOnlyList<string>? Lines { get; init; }
}
