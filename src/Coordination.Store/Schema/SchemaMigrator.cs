using Microsoft.EntityFrameworkCore;

namespace Coordination.Persistence;

/// <summary>A migration of a module.</summary>
public sealed record SchemaStep(string Module, string Migration);

/// <summary>
/// Brings the tables of all modules up to date. Only this needs the right to create tables; everything else works with SELECT, INSERT, UPDATE and
/// DELETE in the schema.
/// </summary>
public sealed class SchemaMigrator
{
    private readonly StoreDatabase database;
    private readonly IReadOnlyList<SchemaModule> modules;
    private readonly ISchemaFollowUp? followUp;

    internal SchemaMigrator(StoreDatabase database, IEnumerable<SchemaModule> modules, ISchemaFollowUp? followUp = null)
    {
        this.followUp = followUp;
        this.database = database;
        // Views of other modules read the tables of messaging.
        this.modules = [.. modules.OrderBy(module => module.Name != SchemaModule.Messaging)];
    }

    /// <summary>
    /// Applies pending migrations: messaging first, then the other modules in registration order. Several processes may call it concurrently;
    /// one migrates while the others wait. <paramref name="progress"/> is notified before each migration runs.
    /// </summary>
    /// <remarks>The migrations are no part of a transaction scope around this call.</remarks>
    public Task MigrateAsync(IProgress<SchemaStep>? progress = null, CancellationToken cancellationToken = default) =>
        Detached.Run(() => ApplyAsync(progress, cancellationToken));

    private async Task ApplyAsync(IProgress<SchemaStep>? progress, CancellationToken cancellationToken)
    {
        // Most starts have nothing to migrate. Return before building the EF models, which takes longer than the rest of the startup.
        if ((await FindPendingAsync(cancellationToken)).Count == 0)
        {
            return;
        }

        await using var exclusive = await database.LockForMigrationAsync(cancellationToken);

        // A module's creation script is one transaction. In a database that is in use, its locks could deadlock with running work.
        var isNew = (await database.AppliedAsync(SchemaModule.HistoryTable(SchemaModule.Messaging), cancellationToken)).Count == 0;
        foreach (var module in modules)
        {
            if (isNew && CreationScript.Of(module, database) is { } statements)
            {
                foreach (var migration in module.MigrationsFor(database))
                {
                    progress?.Report(new SchemaStep(module.Name, migration));
                }

                await database.RunAsync(statements, cancellationToken);
                continue;
            }

            await using var context = module.CreateContext(database);
            var pending = (await context.Database.GetPendingMigrationsAsync(cancellationToken)).ToList();
            if (pending.Count == 0)
            {
                continue;
            }

            pending.ForEach(migration => progress?.Report(new SchemaStep(module.Name, migration)));
            // Disable the timeout, because a migration that moves rows can be slow.
            context.Database.SetCommandTimeout(TimeSpan.Zero);
            await context.Database.MigrateAsync(cancellationToken);
        }

        foreach (var step in await FollowUpsAsync(cancellationToken))
        {
            progress?.Report(step);
            await followUp!.ApplyAsync(step, cancellationToken);
        }
    }

    private async Task<IReadOnlyList<SchemaStep>> FollowUpsAsync(CancellationToken cancellationToken) =>
        followUp is null ? [] : await followUp.PendingAsync(cancellationToken);

    /// <summary>The migrations that the database lacks, in order, and then the teams whose rights are out of date.</summary>
    public Task<IReadOnlyList<SchemaStep>> PendingAsync(CancellationToken cancellationToken = default) =>
        Detached.Run(() => FindPendingAsync(cancellationToken));

    private async Task<IReadOnlyList<SchemaStep>> FindPendingAsync(CancellationToken cancellationToken) =>
        [.. await MissingMigrationsAsync(cancellationToken), .. await FollowUpsAsync(cancellationToken)];

    private async Task<IReadOnlyList<SchemaStep>> MissingMigrationsAsync(CancellationToken cancellationToken)
    {
        var pending = new List<SchemaStep>();
        foreach (var module in modules)
        {
            var applied = await database.AppliedAsync(SchemaModule.HistoryTable(module.Name), cancellationToken);
            pending.AddRange(
                module
                    .MigrationsFor(database)
                    .Where(migration => !applied.Contains(migration))
                    .Select(name => new SchemaStep(module.Name, name))
            );
        }

        return pending;
    }

    /// <summary>Throws <see cref="SchemaOutdatedException"/> when a migration is missing: a host calls it before it does anything.</summary>
    public async Task EnsureCurrentAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        if (await Detached.Run(() => MissingMigrationsAsync(cancellationToken)) is { Count: > 0 } pending)
        {
            throw new SchemaOutdatedException(database.Name, pending);
        }
    }
}

/// <summary>The database lacks migrations that this program needs.</summary>
public sealed class SchemaOutdatedException(string database, IReadOnlyList<SchemaStep> pending)
    : Exception(
        $"The tables in {database} are not up to date: {pending.Count} migration(s) are missing, the first is {pending[0].Module}/{pending[0].Migration}. "
            + "Run `coordination migrate` with a user that may create tables, then start again."
    )
{
    public IReadOnlyList<SchemaStep> Pending { get; } = pending;
}
