namespace TicketTriage.People;

public sealed record Voucher(string Order, long AmountCents);

/// <summary>Asks a person whether a customer gets a voucher. Its step is suspended until the answer arrives.</summary>
public sealed class VoucherAgent : IAgent<Voucher, bool>
{
    public static AgentContract<Voucher, bool> Contract { get; } = new("voucher");

    public Task<bool> ExecuteAsync(Voucher voucher, AgentContext context, CancellationToken cancellationToken) =>
        context.AskPersonAsync<bool>(
            "grant",
            new($"Grant a voucher of {voucher.AmountCents} cents for order {voucher.Order}?"),
            cancellationToken
        );
}
