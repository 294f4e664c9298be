using System.ComponentModel;
using Coordination.Persistence;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Sagas.Runs;

/// <summary>The tables of runs and of the agent types they may use.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class RunsDbContext(DbContextOptions options) : ModuleDbContext(options)
{
    public const string Module = "runs";

    public DbSet<RunSaga> Runs => Set<RunSaga>();

    private static readonly string[] NeverChanged =
    [
        nameof(RunSaga.Tenant),
        nameof(RunSaga.Requester),
        nameof(RunSaga.BusinessScope),
        nameof(RunSaga.Name),
        nameof(RunSaga.PlanHash),
        nameof(RunSaga.Plan),
        nameof(RunSaga.AcceptedAt),
        nameof(RunSaga.TransactionId),
        nameof(RunSaga.Hops),
        nameof(RunSaga.TraceParent),
        nameof(RunSaga.ParentRunId),
        nameof(RunSaga.ParentStepId),
        nameof(RunSaga.ParentCall),
        nameof(RunSaga.TreeRootId),
        nameof(RunSaga.WatchedBy),
        nameof(RunSaga.Budgets),
        nameof(RunSaga.Priority),
        nameof(RunSaga.FairnessKey),
        nameof(RunSaga.Request),
    ];

    /// <summary>Describes the saga's table as the model defines it.</summary>
    internal static SagaTable<RunSaga> Table =>
        SagaTable<RunSaga>.Plain("run", "run_id", NeverChanged) with
        {
            ReadForChange = (nameof(RunSaga.Plan), StepRows.PlanUnlessSplit),
            Tombstones = "retired_run",
        };

    protected override void DefineModel(ModelBuilder model)
    {
        model.Entity<RunSaga>(run =>
        {
            run.ToTable("run");
            run.HasKey(x => x.CorrelationId);
            run.Property(x => x.CorrelationId).HasColumnName("run_id").ValueGeneratedNever();
            run.Ignore(x => x.IsNothing);
            WrittenOnce(run, NeverChanged);
        });
        model.Entity<RunScopeRecord>(scope =>
        {
            scope.ToTable("run_scope");
            scope.HasKey(x => new
            {
                x.Tenant,
                x.Requester,
                x.Scope,
            });
        });
        model.Entity<RunJoinRecord>(join =>
        {
            join.ToTable("run_join");
            join.HasKey(x => x.RunId);
            join.Property(x => x.RunId).ValueGeneratedNever();
        });
        model.Entity<RunRejectionRecord>(rejection =>
        {
            rejection.ToTable("run_rejection");
            rejection.HasKey(x => x.MessageId);
            rejection.Property(x => x.MessageId).ValueGeneratedNever();
        });
        model.Entity<RunHistoryRecord>(history =>
        {
            history.ToTable("run_history");
            history.HasKey(x => new { x.RunId, x.Seq });
        });
        model.Entity<AgentTypeRecord>(type =>
        {
            type.ToTable("agent_type");
            type.HasKey(x => x.AgentType);
            type.Property<string?>("McpServers");
        });
        model.Entity<AgentInstanceRecord>(instance =>
        {
            instance.ToTable("agent_instance");
            instance.HasKey(x => new { x.AgentType, x.Instance });
            instance.Property<long?>("IntervalMs");
        });
    }
}

/// <summary>The tables of runs on PostgreSQL.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PostgresRunsDbContext(DbContextOptions<PostgresRunsDbContext> options) : RunsDbContext(options);

/// <summary>The tables of runs on SQLite.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteRunsDbContext(DbContextOptions<SqliteRunsDbContext> options) : RunsDbContext(options);
