using System.ComponentModel;
using Coordination.Persistence;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Design;

namespace Coordination.Workers;

/// <summary>The workers' tables: claims on attempts of steps, the journal of effects, retry budgets.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class WorkersDbContext(DbContextOptions options) : ModuleDbContext(options)
{
    public const string Module = "workers";

    protected override void DefineModel(ModelBuilder model)
    {
        model.Entity<FleetStopRecord>(stop =>
        {
            stop.ToTable("fleet_stop");
            stop.HasKey(x => x.Id);
            stop.Property(x => x.Id).ValueGeneratedNever();
        });
        EffectTables.Define(model);
        model.Entity<StepClaimRecord>(claim =>
        {
            claim.ToTable("step_claim");
            claim.HasKey(x => x.Id);
            claim
                .HasIndex(x => new
                {
                    x.RunId,
                    x.StepId,
                    x.Attempt,
                    x.Compensating,
                })
                .IsUnique();
            claim.HasIndex(x => new { x.AgentType, x.ExpiresAt }, "ix_step_claim_open").HasFilter("state = 'open'");
            claim.HasIndex(x => x.ExpiresAt, "ix_step_claim_done").HasFilter("state = 'done'");
            claim
                .HasIndex(x => x.AgentType, "ix_step_claim_needs")
                .HasFilter("state = 'open' AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL)");
            claim.HasIndex(x => x.RunId, "ix_step_claim_held").HasFilter("held_places IS NOT NULL");
            claim.HasIndex(x => x.Owner, "ix_step_claim_cancelled").HasFilter("state = 'open' AND cancel_requested");
            claim.HasIndex(x => x.ClaimedAt, "ix_step_claim_stopped").HasFilter("state = 'done' AND cancel_requested AND epoch > 0");
            claim.Property<int>("TurnRank");
            claim.Property<string>("FairnessKey").IsRequired();
            claim
                .HasIndex(["AgentType", "TurnRank", "Tenant", "FairnessKey", "ExpiresAt"], "ix_step_claim_lane")
                .HasFilter("state <> 'done' AND (owner IS NULL OR turn_rank = 0)");
            claim.Property(x => x.StepId).HasMaxLength(64);
            claim.Property(x => x.AgentType).HasMaxLength(64);
            claim.Property(x => x.State).HasMaxLength(8);
        });
    }
}

/// <summary>A claim on one attempt of a step or of its compensation.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StepClaimRecord
{
    public Guid Id { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public int Attempt { get; set; }
    public bool Compensating { get; set; }
    public required string AgentType { get; set; }
    public required string Tenant { get; set; }

    /// <summary><c>open</c> or <c>done</c>.</summary>
    public required string State { get; set; }

    /// <summary>The process that owns the claim; null if it has no owner.</summary>
    public string? Owner { get; set; }

    /// <summary>Incremented by every takeover.</summary>
    public long Epoch { get; set; }

    /// <summary>How many owners were lost while they held the claim.</summary>
    public int Crashes { get; set; }

    /// <summary>For an open claim, when any worker may take it over. For a closed claim, when it was closed.</summary>
    public DateTimeOffset ExpiresAt { get; set; }
    public bool CancelRequested { get; set; }

    /// <summary>Counts wake-ups: events that the step may have been waiting for.</summary>
    public int Wakes { get; set; }

    /// <summary>Whether a stop has suspended the step.</summary>
    public bool Held { get; set; }

    /// <summary>The scopes of the stops that have paused the step, each enclosed in line breaks.</summary>
    public string? HeldPlaces { get; set; }

    /// <summary>The contract that a worker must support, if the step waits for a compatible worker.</summary>
    public string? NeedsContract { get; set; }

    /// <summary>The definition that started the step, if the step waits for a compatible worker.</summary>
    public string? NeedsDefinition { get; set; }

    /// <summary>The command, as JSON.</summary>
    public required byte[] Message { get; set; }

    /// <summary>The command's envelope, as JSON.</summary>
    public required string Envelope { get; set; }
    public DateTimeOffset CreatedAt { get; set; }
    public DateTimeOffset ClaimedAt { get; set; }
}

/// <summary>An operator's stop.</summary>
internal sealed class FleetStopRecord
{
    public Guid Id { get; set; }

    /// <summary>The stop's scope, enclosed in line breaks.</summary>
    public required string Covers { get; set; }

    /// <summary>The run that the operator named, if the stop covers a run or its tree.</summary>
    public Guid? RunId { get; set; }
    public required string SetBy { get; set; }
    public string? Note { get; set; }
    public DateTimeOffset SetAt { get; set; }

    /// <summary>When the stop expires.</summary>
    public DateTimeOffset? EndsAt { get; set; }
    public DateTimeOffset? EndedAt { get; set; }
    public string? EndedBy { get; set; }
}

/// <summary>The workers' tables on PostgreSQL.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PostgresWorkersDbContext(DbContextOptions<PostgresWorkersDbContext> options) : WorkersDbContext(options);

/// <summary>The workers' tables on SQLite.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteWorkersDbContext(DbContextOptions<SqliteWorkersDbContext> options) : WorkersDbContext(options);

internal sealed class PostgresWorkersDesign : IDesignTimeDbContextFactory<PostgresWorkersDbContext>
{
    public PostgresWorkersDbContext CreateDbContext(string[] args) =>
        new(DesignTimeOptions.Postgres<PostgresWorkersDbContext>(WorkersDbContext.Module));
}

internal sealed class SqliteWorkersDesign : IDesignTimeDbContextFactory<SqliteWorkersDbContext>
{
    public SqliteWorkersDbContext CreateDbContext(string[] args) =>
        new(DesignTimeOptions.Sqlite<SqliteWorkersDbContext>(WorkersDbContext.Module));
}
