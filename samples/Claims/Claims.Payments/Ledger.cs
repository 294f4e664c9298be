using Claims.Contracts;

namespace Claims.Payments;

/// <summary>Books a payout in the team's own database, exactly once.</summary>
public sealed class Ledger : IAgent<Booking, Booked>
{
    public async Task<Booked> ExecuteAsync(Booking booking, AgentContext context, CancellationToken cancellationToken)
    {
        var entry = new Entry(context.NewId(), booking.ClaimId, booking.Cents, booking.ReceiptId);
        await context.Transaction<LedgerDb>("book", booking, async (db, token) => await db.Entries.AddAsync(entry, token));
        return new Booked(entry.Id);
    }
}
