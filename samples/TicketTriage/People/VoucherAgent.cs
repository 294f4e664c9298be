using Coordination.Workers;

namespace TicketTriage.People;

public sealed record Voucher(string Order, long AmountCents);

/// <summary>Asks a person whether a customer gets a voucher. Its step is suspended until the answer arrives.</summary>
public sealed class VoucherAgent : IAgent<Voucher, bool>
{
    public Task<bool> ExecuteAsync(Voucher voucher, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(context.AskPerson<bool>("grant", $"Grant a voucher of {voucher.AmountCents} cents for order {voucher.Order}?"));
}
