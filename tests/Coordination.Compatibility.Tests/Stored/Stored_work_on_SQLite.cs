namespace Coordination.Compatibility.Tests.Stored;

[Trait("kind", "compatibility")]
public sealed class Stored_work_on_SQLite : Stored_work
{
    [Fact]
    public Task Of_the_first_release_is_whole_when_it_is_opened() => ShouldBeWholeAsync(StoredRelease.First.Name);

    [Fact]
    public Task Of_the_first_release_comes_to_its_right_end() => ShouldEndAsync(StoredRelease.First.Name);

    [Fact, Trait("req", "REG-08"), Trait("tier", "ci")]
    public Task Of_the_first_release_has_its_costs_in_the_ledger_with_those_that_a_released_worker_adds() =>
        ShouldHaveCostsAsync(StoredRelease.First.Name);

    private protected override Task<StoredDatabase> LoadAsync(StoredRelease release) =>
        Task.FromResult<StoredDatabase>(new StoredSqlite(release));

    private protected override async Task MigrateAsync(StoredDatabase database)
    {
        await using var today = new Continuation(database);
        await today.MigrateAsync(Cancel);
    }
}
