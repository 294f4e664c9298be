using Microsoft.EntityFrameworkCore;

namespace Coordination.Store;

/// <summary>The configured database as EF Core contexts and migrations need it.</summary>
internal abstract class StoreDatabase
{
    public abstract bool IsPostgres { get; }

    /// <summary>A description of the database for error messages, without secrets.</summary>
    public abstract string Name { get; }

    public abstract void Use(DbContextOptionsBuilder options, string historyTable);

    /// <summary>The migrations a module's history table names; none when there is no such table.</summary>
    public abstract Task<IReadOnlySet<string>> AppliedAsync(string historyTable, CancellationToken cancellationToken);

    /// <summary>Runs statements one after the other; all of them take effect, or none.</summary>
    public abstract Task RunAsync(string statements, CancellationToken cancellationToken);

    /// <summary>Takes the lock that excludes migrations by other processes. Dispose the result to release it.</summary>
    public abstract Task<IAsyncDisposable> LockForMigrationAsync(CancellationToken cancellationToken);
}
