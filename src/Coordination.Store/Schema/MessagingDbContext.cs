using System.ComponentModel;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Persistence;

/// <summary>The tables of exactly-once messaging: inbox, outbox with its timers, dead letters and redelivery counts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class MessagingDbContext(DbContextOptions options) : ModuleDbContext(options)
{
    public DbSet<InboxRecord> Inbox => Set<InboxRecord>();
    public DbSet<OutboxRecord> Outbox => Set<OutboxRecord>();
    public DbSet<DeadLetterRecord> DeadLetters => Set<DeadLetterRecord>();
    public DbSet<RedeliveryRecord> Redeliveries => Set<RedeliveryRecord>();

    protected override void DefineModel(ModelBuilder model)
    {
        model.Entity<InboxRecord>(inbox =>
        {
            inbox.ToTable("inbox");
            if (IsPostgres)
            {
                inbox.HasKey(x => new
                {
                    x.Bucket,
                    x.ConsumerId,
                    x.MessageId,
                });
                inbox.Property(x => x.Bucket).ValueGeneratedNever();
            }
            else
            {
                inbox.Ignore(x => x.Bucket);
                inbox.HasKey(x => new { x.ConsumerId, x.MessageId });
            }
        });
        model.Entity<OutboxRecord>(outbox =>
        {
            outbox.ToTable("outbox");
            outbox.HasKey(x => x.Id);
            var writer = outbox.Property<string?>("WrittenBy");
            if (IsPostgres)
            {
                // The database attests who wrote a row: a team's role may not set this column.
                writer.HasDefaultValueSql("SESSION_USER");
            }
        });
        model.Entity<DeadLetterRecord>(dead =>
        {
            dead.ToTable("dead_letter");
            dead.HasKey(x => x.Id);
            dead.Property(x => x.State).HasDefaultValue(LetterState.Open);
            dead.Property(x => x.Error).HasComputedColumnSql();
            dead.Property(x => x.Alike).HasComputedColumnSql();
            if (IsPostgres)
            {
                dead.Property<string?>("WrittenBy").HasDefaultValueSql("SESSION_USER");
            }
        });
        model.Entity<RedeliveryRecord>(redelivery =>
        {
            redelivery.ToTable("redelivery");
            redelivery.HasKey(x => new { x.ConsumerId, x.MessageId });
        });
    }
}

/// <summary>The messaging tables on PostgreSQL.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PostgresMessagingDbContext(DbContextOptions<PostgresMessagingDbContext> options) : MessagingDbContext(options);

/// <summary>The messaging tables on SQLite.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteMessagingDbContext(DbContextOptions<SqliteMessagingDbContext> options) : MessagingDbContext(options);
