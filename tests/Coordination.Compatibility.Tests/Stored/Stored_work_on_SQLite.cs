namespace Coordination.Compatibility.Tests.Stored;

[Trait("kind", "compatibility")]
public sealed class Stored_work_on_SQLite : Stored_work
{
    private protected override Task<StoredDatabase> LoadAsync(StoredRelease release) =>
        Task.FromResult<StoredDatabase>(new StoredSqlite(release));

    private protected override async Task MigrateAsync(StoredDatabase database)
    {
        await using var today = new Continuation(database);
        await today.MigrateAsync(Cancel);
    }
}
