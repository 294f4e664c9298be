using System.ComponentModel;
using Microsoft.EntityFrameworkCore;

namespace Coordination.Persistence;

/// <summary>Context options that never connect, for the design-time factory of an application's own module.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DesignTimeOptions
{
    public static DbContextOptions<TContext> Postgres<TContext>(string module)
        where TContext : ModuleDbContext =>
        new DbContextOptionsBuilder<TContext>()
            .UseNpgsql("Host=localhost", o => o.MigrationsHistoryTable(SchemaModule.HistoryTable(module), ModuleDbContext.SchemaName))
            .Options;

    public static DbContextOptions<TContext> Sqlite<TContext>(string module)
        where TContext : ModuleDbContext =>
        new DbContextOptionsBuilder<TContext>()
            .UseSqlite("Data Source=design.db", o => o.MigrationsHistoryTable(SchemaModule.HistoryTable(module)))
            .Options;
}
