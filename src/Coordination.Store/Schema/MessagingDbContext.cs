using System.ComponentModel;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Persistence;

/// <summary>The tables of exactly-once messaging: inbox, outbox with its timers, dead letters, redelivery counts, and what is too large for a message.</summary>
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
            var received = inbox.HasIndex(x => x.ReceivedAt);
            if (IsPostgres)
            {
                // A migration partitions the table by bucket in raw SQL. A day's rows arrive in time order, so a BRIN index costs almost nothing per insert.
                inbox.HasKey(x => new
                {
                    x.Bucket,
                    x.ConsumerId,
                    x.MessageId,
                });
                inbox.Property(x => x.Bucket).ValueGeneratedNever();
                received.HasMethod("brin");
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
            outbox.HasIndex(x => new { x.DueAt, x.Id });
            outbox.HasIndex(x => new { x.GroupId, x.Id }).HasFilter("ordered");
            outbox.HasIndex(x => x.Token).IsUnique().HasFilter("token IS NOT NULL");
            var writer = outbox.Property<string?>("WrittenBy");
            if (IsPostgres)
            {
                // The database attests who wrote a row: a team's role may not set this column.
                writer.HasDefaultValueSql("SESSION_USER");
            }
            else
            {
                // Embedded mode settles rows by the message and its receiver.
                outbox.HasIndex(x => new { x.MessageId, x.Endpoint });
            }
        });
        model.Entity<DeadLetterRecord>(dead =>
        {
            dead.ToTable("dead_letter");
            dead.HasKey(x => x.Id);
            dead.HasIndex(x => new
                {
                    x.Direction,
                    x.Endpoint,
                    x.MessageId,
                })
                .IsUnique()
                .HasFilter("state = 'open'");
            dead.Property(x => x.State).HasDefaultValue(LetterState.Open);
            // Open dead letters are few among those retained for audit. Lists and statistics find them with this index.
            dead.HasIndex(x => x.Id).HasDatabaseName("ix_dead_letter_open").HasFilter("state = 'open'");
            dead.HasIndex(x => x.MessageId);
            dead.HasIndex(x => x.SettledAt).HasFilter("settled_at IS NOT NULL");
            dead.HasIndex(x => x.GroupId).HasFilter("group_id IS NOT NULL");
            // Computed when a message is parked, which is rare. SQLite cannot add a stored column to a table with rows, and has no hash
            // function. PostgreSQL needs a short index key, however long a sender's contract name is.
            if (IsPostgres)
            {
                dead.Property<string?>("WrittenBy").HasDefaultValueSql("SESSION_USER");
                const string Error = "(failures::json -> -1) ->> 'error'";
                dead.Property(x => x.Error).HasComputedColumnSql(Error, stored: true);
                dead.Property(x => x.Alike)
                    .HasComputedColumnSql(
                        "md5(direction || chr(31) || endpoint || chr(31) || reason || chr(31) || message_type || chr(31) || coalesce("
                            + $"{Error}, ''))",
                        stored: true
                    );
            }
            else
            {
                const string Error = "json_extract(failures, '$[#-1].error')";
                dead.Property(x => x.Error).HasComputedColumnSql(Error, stored: false);
                dead.Property(x => x.Alike)
                    .HasComputedColumnSql(
                        "direction || char(31) || endpoint || char(31) || reason || char(31) || message_type || char(31) || coalesce("
                            + $"{Error}, '')",
                        stored: false
                    );
            }
            // A covering index for the grouped list, so that 100,000 open dead letters are counted without reading their bodies.
            dead.HasIndex(
                    x => new
                    {
                        x.Alike,
                        x.Id,
                        x.ParkedAt,
                        x.Replaces,
                    },
                    "ix_dead_letter_alike"
                )
                .HasFilter("state = 'open'");
        });
        model.Entity<TeamRecord>(team =>
        {
            team.ToTable("team");
            team.HasKey(x => x.Name);
        });
        model.Entity<RedeliveryRecord>(redelivery =>
        {
            redelivery.ToTable("redelivery");
            redelivery.HasKey(x => new { x.ConsumerId, x.MessageId });
            redelivery.HasIndex(x => x.At);
        });
        model.Entity<StoredBodyRecord>(body =>
        {
            body.ToTable("stored_body");
            body.HasKey(x => new
            {
                x.RunId,
                x.Hash,
                x.Piece,
            });
            // Retention needs only the first chunk of each value.
            body.HasIndex(x => x.StoredAt).HasFilter("piece = 0");
            body.Property(x => x.Hash).HasMaxLength(64);
            var writer = body.Property<string?>("WrittenBy");
            if (IsPostgres)
            {
                writer.HasDefaultValueSql("SESSION_USER");
            }
        });
    }
}

/// <summary>The messaging tables on PostgreSQL.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PostgresMessagingDbContext(DbContextOptions<PostgresMessagingDbContext> options) : MessagingDbContext(options);

/// <summary>The messaging tables on SQLite.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteMessagingDbContext(DbContextOptions<SqliteMessagingDbContext> options) : MessagingDbContext(options);
