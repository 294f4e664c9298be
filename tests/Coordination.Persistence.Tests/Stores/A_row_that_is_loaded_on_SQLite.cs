namespace Coordination.Persistence.Tests;

/// <summary>It is read beside the one writer: what is decided about it takes nobody's turn.</summary>
public sealed class A_row_that_is_loaded_on_SQLite
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Lets_others_write_and_the_next_for_it_wait_and_share_its_commit()
    {
        await using var store = await SqliteStores.StartAsync(null, lockTimeout: TimeSpan.FromSeconds(10));
        var rows = await CountedRows.MakeAsync(store);
        var id = await rows.AddAsync();
        await using var first = Unit(store);
        await using var second = Unit(store);
        await rows.RaiseAsync(first, id);

        var behind = rows.RaiseAsync(second, id);
        await store.Units.ExecuteAsync(store.Effect("beside"), Ct);
        behind.IsCompleted.ShouldBeFalse();
        var commit = first.CommitAsync(Ct);
        await behind;
        (await rows.ReadAsync(id)).ShouldBe((Version: 1, Value: 0));
        await second.CommitAsync(Ct);
        await commit;

        (await rows.ReadAsync(id)).ShouldBe((Version: 3, Value: 2));
    }

    [Fact]
    public async Task Is_not_overwritten_when_a_unit_with_the_turn_has_changed_it_meanwhile()
    {
        await using var store = await SqliteStores.StartAsync(null, lockTimeout: TimeSpan.FromSeconds(10));
        var rows = await CountedRows.MakeAsync(store);
        var id = await rows.AddAsync();
        await using var early = Unit(store);
        await rows.RaiseAsync(early, id);
        early.Execute(store.Effect("stale"));
        await using var alone = store.Units.Create(alone: true);
        await rows.RaiseAsync(alone, id);
        await alone.CommitAsync(Ct);

        await Should.ThrowAsync<GuardFailedException>(() => early.CommitAsync(Ct));

        await using var again = Unit(store);
        await rows.RaiseAsync(again, id);
        await again.CommitAsync(Ct);
        (await rows.ReadAsync(id)).ShouldBe((Version: 3, Value: 2));
        (await store.EffectsAsync("stale")).ShouldBe(0);
    }

    [Fact]
    public async Task Is_changed_once_by_two_copies_of_a_message()
    {
        await using var store = await SqliteStores.StartAsync(null);
        var rows = await CountedRows.MakeAsync(store);
        var (id, message) = (await rows.AddAsync(), new InboxKey(Guid.NewGuid(), Guid.NewGuid()));

        foreach (var isCopy in new[] { false, true })
        {
            await using var work = store.Units.Create(message);
            await rows.RaiseAsync(work, id);
            await work.CommitAsync(Ct);
            work.IsDuplicate.ShouldBe(isCopy);
        }

        (await rows.ReadAsync(id)).ShouldBe((Version: 2, Value: 1));
    }

    [Fact]
    public async Task Is_waited_for_no_longer_than_a_turn_and_is_free_when_its_unit_gives_up()
    {
        await using var store = await SqliteStores.StartAsync(null, lockTimeout: TimeSpan.FromMilliseconds(200));
        var rows = await CountedRows.MakeAsync(store);
        var id = await rows.AddAsync();
        await using var holder = Unit(store);
        await using var next = Unit(store);
        await rows.RaiseAsync(holder, id);

        var refusal = await Should.ThrowAsync<TimeoutException>(() => rows.RaiseAsync(next, id));

        refusal.Message.ShouldContain($"Row {id} could not be locked within SqliteStoreOptions.LockTimeout");
        Faults.IsDatabaseAway(refusal).ShouldBeTrue();
        await holder.DisposeAsync();
        await rows.RaiseAsync(next, id);
        await next.CommitAsync(Ct);
        (await rows.ReadAsync(id)).ShouldBe((Version: 2, Value: 1));
    }

    private static IUnitOfWork Unit(StoreFixture store) => store.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid()));
}
