using Microsoft.EntityFrameworkCore;

namespace Claims.Payments;

public sealed record Entry(Guid Id, string ClaimId, long Cents, string ReceiptId);

public sealed class LedgerDb(DbContextOptions<LedgerDb> options) : DbContext(options)
{
    public DbSet<Entry> Entries => Set<Entry>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        // The table in which context.Transaction records its writes.
        modelBuilder.AddEffectReceipts();

        // The ledger refuses more than $10,000, so that you can watch a compensation.
        modelBuilder.Entity<Entry>().ToTable(table => table.HasCheckConstraint("entry_limit", "\"Cents\" <= 1000000"));
    }
}
