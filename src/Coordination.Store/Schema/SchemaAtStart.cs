using Microsoft.Extensions.Hosting;

namespace Coordination.Store;

/// <summary>
/// Migrates the database at startup in embedded mode, where no operator can do it. A shared PostgreSQL database is migrated by <c>coordination
/// migrate</c>, with a user that may create tables.
/// </summary>
internal sealed class SchemaAtStart(SchemaMigrator migrator, IUnitOfWorkFactory units) : IHostedLifecycleService
{
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (!units.Dialect.IsEmbedded)
        {
            return;
        }

        await migrator.MigrateAsync(progress: null, cancellationToken).ConfigureAwait(false);

        // The writer puts a new file into WAL mode. Before that, a transaction of the application on the file would lock out the store's readers.
        await using var first = units.Create();
        await first.GetTransactionAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
