using System.ComponentModel;
using Coordination.Persistence;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

/// <summary>The workers' tables: claims on attempts of steps, the journal of effects, retry budgets.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class WorkersDbContext(DbContextOptions options) : ModuleDbContext(options)
{
    public const string Module = "workers";

    protected override void DefineModel(ModelBuilder model)
    {
        model.Entity<EffectJournalRow>(journal =>
        {
            journal.ToTable("effect_journal");
            journal.HasKey(x => new { x.RunId, x.Seq });
        });
        model.Entity<EffectRow>(effect =>
        {
            effect.ToTable("effect");
            effect.HasKey(x => new { x.Tenant, x.EffectKey });
        });
        model.Entity<EffectGuardRow>(guard =>
        {
            guard.ToTable("effect_guard");
            guard.HasKey(x => new { x.Tenant, x.Guard });
        });
        model.Entity<DecisionUseRow>(use =>
        {
            use.ToTable("decision_use");
            use.HasKey(x => x.BallotId);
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
        model.Entity<StepClaimRecord>(claim =>
        {
            claim.ToTable("step_claim");
            claim.HasKey(x => x.Id);
            claim.Property<int>("TurnRank");
            claim.Property<string>("FairnessKey").IsRequired();
        });
    }
}

/// <summary>The workers' tables on PostgreSQL.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PostgresWorkersDbContext(DbContextOptions<PostgresWorkersDbContext> options) : WorkersDbContext(options);

/// <summary>The workers' tables on SQLite.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteWorkersDbContext(DbContextOptions<SqliteWorkersDbContext> options) : WorkersDbContext(options);
