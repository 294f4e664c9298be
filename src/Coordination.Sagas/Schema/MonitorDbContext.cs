using System.ComponentModel;
using Coordination.Persistence;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Monitor;

/// <summary>The monitor's tables: operations of people and the audit of them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class MonitorDbContext(DbContextOptions options) : ModuleDbContext(options)
{
    public const string Module = "monitor";

    protected override void DefineModel(ModelBuilder model)
    {
        model.Entity<OperationRecord>(operation =>
        {
            operation.ToTable("monitor_operation");
            operation.HasKey(x => x.Id);
            operation.Property(x => x.Id).ValueGeneratedNever();
        });
        model.Entity<OperationItemRecord>(item =>
        {
            item.ToTable("monitor_operation_item");
            item.HasKey(x => new { x.OperationId, x.Position });
        });
        model.Entity<AnswerRecord>(answer =>
        {
            answer.ToTable("monitor_answer");
            answer.HasKey(x => x.Subject);
        });
        model.Entity<AuditRecord>(audit =>
        {
            audit.ToTable("monitor_audit");
            audit.HasKey(x => x.Id);
        });
    }
}

/// <summary>The monitor's tables on PostgreSQL.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PostgresMonitorDbContext(DbContextOptions<PostgresMonitorDbContext> options) : MonitorDbContext(options);

/// <summary>The monitor's tables on SQLite.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteMonitorDbContext(DbContextOptions<SqliteMonitorDbContext> options) : MonitorDbContext(options);
