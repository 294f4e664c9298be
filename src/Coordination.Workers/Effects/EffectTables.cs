using System.ComponentModel;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

/// <summary>Defines the effect tables for migrations. The hot path writes them with hand-written SQL.</summary>
internal static class EffectTables
{
    public static void Define(ModelBuilder model)
    {
        model.Entity<EffectJournalRow>(journal =>
        {
            journal.ToTable("effect_journal");
            journal.HasKey(x => new { x.RunId, x.Seq });
            // Retention needs only each run's first record. A full index would slow down every effect.
            journal.HasIndex(x => x.At, "ix_effect_journal_first").HasFilter("seq = 1");
            journal.Property(x => x.Kind).HasMaxLength(16);
            journal.Property(x => x.StepId).HasMaxLength(64);
        });
        model.Entity<EffectRow>(effect =>
        {
            effect.ToTable("effect");
            effect.HasKey(x => new { x.Tenant, x.EffectKey });
            effect.HasIndex(x => x.RunId, "ix_effect_run");
            // Serves the list of all effects. Its columns never change, so updates do not touch the index and inserts append to it.
            effect.HasIndex(x => new { x.CreatedAt, x.EffectKey }, "ix_effect_created");
            effect.HasIndex(x => x.ChangedAt, "ix_effect_doubt").HasFilter("status = 'indoubt'");
            effect.Property(x => x.EffectKey).HasMaxLength(64);
            effect.Property(x => x.StepId).HasMaxLength(64);
            effect.Property(x => x.Status).HasMaxLength(16);
        });
        model.Entity<EffectGuardRow>(guard =>
        {
            guard.ToTable("effect_guard");
            guard.HasKey(x => new { x.Tenant, x.Guard });
            guard.HasIndex(x => x.HeldUntil, "ix_effect_guard_until");
            guard.Property(x => x.Guard).HasMaxLength(64);
            guard.Property(x => x.EffectKey).HasMaxLength(64);
            guard.Property(x => x.StepId).HasMaxLength(64);
        });
        model.Entity<DecisionUseRow>(use =>
        {
            use.ToTable("decision_use");
            use.HasKey(x => x.BallotId);
            use.Property(x => x.EffectKey).HasMaxLength(64);
            use.Property(x => x.StepId).HasMaxLength(64);
        });
        model.Entity<RetryBudgetRow>(budget =>
        {
            budget.ToTable("retry_budget");
            budget.HasKey(x => new
            {
                x.Backend,
                x.Slot,
                x.Worker,
            });
        });
    }
}

/// <summary>The stored form of a <see cref="JournalRecord"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EffectJournalRow
{
    public Guid RunId { get; set; }
    public long Seq { get; set; }
    public required string Kind { get; set; }
    public required string StepId { get; set; }
    public bool Compensating { get; set; }
    public int Attempt { get; set; }
    public long Epoch { get; set; }
    public required string Worker { get; set; }
    public DateTimeOffset At { get; set; }
    public string? Definition { get; set; }
    public string? Tool { get; set; }
    public string? Class { get; set; }
    public string? EffectKey { get; set; }
    public string? ArgsHash { get; set; }
    public byte[]? Args { get; set; }
    public string? Status { get; set; }
    public byte[]? Result { get; set; }
    public string? Code { get; set; }
    public string? Detail { get; set; }
    public DateTimeOffset? RetryAt { get; set; }
    public string? Model { get; set; }
    public long? InputTokens { get; set; }
    public long? OutputTokens { get; set; }
    public long? CostMicroUsd { get; set; }
    public long? DurationMs { get; set; }
    public string? TraceId { get; set; }
    public required byte[] Hash { get; set; }
}

/// <summary>An effect. There is one row per key, so that it cannot be executed twice.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EffectRow
{
    public required string Tenant { get; set; }
    public required string EffectKey { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public bool Compensating { get; set; }
    public required string Tool { get; set; }
    public required string Class { get; set; }

    /// <summary>The scope's values for a person to read.</summary>
    public required string Scope { get; set; }
    public required string ArgsHash { get; set; }
    public required string Status { get; set; }

    /// <summary>Calls that may have reached the target.</summary>
    public int Calls { get; set; }

    /// <summary>Incremented by every change.</summary>
    public int Version { get; set; }
    public DateTimeOffset CreatedAt { get; set; }
    public DateTimeOffset ChangedAt { get; set; }
}

/// <summary>A step's reservation of a business effect, which deduplicates it across steps and runs.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EffectGuardRow
{
    public required string Tenant { get; set; }
    public required string Guard { get; set; }
    public required string EffectKey { get; set; }
    public required string Tool { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public DateTimeOffset HeldUntil { get; set; }
}

/// <summary>Records the one effect that consumed a decision.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DecisionUseRow
{
    public Guid BallotId { get; set; }
    public required string EffectKey { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public DateTimeOffset UsedAt { get; set; }
}

/// <summary>First attempts and retries of one backend in ten seconds, counted by one worker.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RetryBudgetRow
{
    public required string Backend { get; set; }

    /// <summary>Unix time in seconds divided by ten. The row with 0 and no worker is the backend's lock.</summary>
    public long Slot { get; set; }
    public required string Worker { get; set; }
    public long Firsts { get; set; }
    public long Retries { get; set; }
}
