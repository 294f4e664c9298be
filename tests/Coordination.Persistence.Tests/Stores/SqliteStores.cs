using Coordination.Testing;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Tests;

/// <summary>SQLite stores for tests, each a file of its own.</summary>
internal static class SqliteStores
{
    private static readonly string Folder = Directory.CreateTempSubdirectory("coordination-tests-").FullName;

    static SqliteStores() => AppDomain.CurrentDomain.ProcessExit += (_, _) => Directory.Delete(Folder, recursive: true);

    public static string NewFile() => Path.Combine(Folder, $"{Guid.NewGuid():N}.db");

    public static Task<StoreFixture> StartAsync(TimeSpan? grace, string? file = null, bool migrate = true, TimeSpan? lockTimeout = null) =>
        StoreFixture.StartAsync(
            services =>
                services.AddSqliteStore(options =>
                {
                    options.Path = file ?? NewFile();
                    options.Grace = grace ?? TimeSpan.FromSeconds(20);
                    options.LockTimeout = lockTimeout ?? TimeSpan.FromSeconds(30);
                }),
            migrate
        );
}

public sealed class A_unit_of_work_on_SQLite : UnitOfWorkConformance
{
    private protected override Task<StoreFixture> StoreAsync(TimeSpan? grace = null) => SqliteStores.StartAsync(grace);
}

public sealed class The_outbox_on_SQLite : OutboxConformance
{
    private protected override Task<StoreFixture> StoreAsync(TimeSpan? grace = null) => SqliteStores.StartAsync(grace);
}

public sealed class The_schema_on_SQLite : SchemaConformance
{
    private protected override Task<string> NewDatabaseAsync() => Task.FromResult(SqliteStores.NewFile());

    private protected override Task<StoreFixture> OpenAsync(string database) => SqliteStores.StartAsync(null, database, migrate: false);

    [Fact]
    public async Task A_lock_that_a_killed_migration_left_behind_is_removed()
    {
        await using var store = await SqliteStores.StartAsync(null, SqliteStores.NewFile(), migrate: false);
        var (module, database, migrator) = (store.Get<SchemaModule>(), store.Get<StoreDatabase>(), store.Get<SchemaMigrator>());
        await using (var older = module.CreateContext(database))
            await older.GetService<IMigrator>().MigrateAsync(module.MigrationsFor(database)[0], Ct);
        await store.Units.ExecuteAsync(
            new Statement("INSERT INTO \"__EFMigrationsLock\" (\"Id\", \"Timestamp\") VALUES (1, '2026-01-01 00:00:00')"),
            Ct
        );

        await migrator.MigrateAsync(null, Ct).WaitAsync(TimeSpan.FromSeconds(20), Ct);

        (await migrator.PendingAsync(Ct)).ShouldBeEmpty();
    }
}

public sealed class Embedded_on_SQLite : EmbeddedConformance
{
    private protected override Task<StoreFixture> StoreAsync() => SqliteStores.StartAsync(null);
}

/// <summary>What holds for SQLite alone: one writer, taken in turn.</summary>
public sealed class On_SQLite
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_store_that_closes_while_many_write_keeps_what_it_has_confirmed_and_refuses_the_rest()
    {
        var file = SqliteStores.NewFile();
        var store = await SqliteStores.StartAsync(null, file);
        var (units, row, confirmed) = (store.Units, store.Effect("written"), 0);
        var writers = Enumerable.Range(0, 8).Select(_ => Task.Run(WriteAsync, Ct)).ToList();
        await Eventually.Until(() => Volatile.Read(ref confirmed) > 50, TimeSpan.FromSeconds(30), "rows to be written", Ct);

        await store.DisposeAsync();

        foreach (var writer in writers)
            await Should.ThrowAsync<ObjectDisposedException>(writer.WaitAsync(TimeSpan.FromSeconds(20), Ct));
        await using var again = await SqliteStores.StartAsync(null, file, migrate: false);
        (await again.EffectsAsync("written")).ShouldBe(confirmed);

        async Task WriteAsync()
        {
            while (true)
            {
                await units.ExecuteAsync(row, Ct);
                Interlocked.Increment(ref confirmed);
                await Task.Yield();
            }
        }
    }

    [Fact]
    public async Task Units_of_work_take_turns_and_reads_do_not_wait_for_them()
    {
        await using var store = await SqliteStores.StartAsync(null);
        await using var holder = store.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid()));
        (await holder.BeginAsync(Ct)).ShouldBeTrue();
        var waiting = store.Units.ExecuteAsync(store.Effect("a"), Ct);
        (await store.EffectsAsync("a")).ShouldBe(0);
        waiting.IsCompleted.ShouldBeFalse();
        await holder.CommitAsync(Ct);
        await waiting;
        (await store.EffectsAsync("a")).ShouldBe(1);
    }

    [Fact]
    public async Task Whoever_waits_too_long_for_its_turn_is_told_why()
    {
        await using var store = await SqliteStores.StartAsync(null, lockTimeout: TimeSpan.FromMilliseconds(50));
        await using var holder = store.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid()));
        (await holder.BeginAsync(Ct)).ShouldBeTrue();
        var refusal = await Should.ThrowAsync<TimeoutException>(() => store.Units.ExecuteAsync(store.Effect("a"), Ct));
        refusal.Message.ShouldContain("SqliteStoreOptions.LockTimeout");
        await holder.CommitAsync(Ct);
        await store.Units.ExecuteAsync(store.Effect("a"), Ct);
    }

    [Fact]
    public async Task A_file_that_another_process_holds_is_waited_for_once_and_not_twice()
    {
        var file = SqliteStores.NewFile();
        var maxWait = TimeSpan.FromSeconds(3);
        await using var store = await SqliteStores.StartAsync(null, file, lockTimeout: maxWait);
        using var other = new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={file}");
        other.Open();
        using var held = other.BeginTransaction(deferred: false);
        var since = TimeProvider.System.GetTimestamp();

        await Should.ThrowAsync<Microsoft.Data.Sqlite.SqliteException>(() => store.Units.ExecuteAsync(store.Effect("a"), Ct));

        TimeProvider.System.GetElapsedTime(since).ShouldBeLessThan(1.7 * maxWait);
    }

    [Fact]
    public async Task Those_that_wait_for_each_other_share_a_commit_and_leave_out_who_failed()
    {
        await using var store = await SqliteStores.StartAsync(null);
        await using var holder = store.Units.Create();
        await holder.QueryAsync(new Statement("SELECT 1"), row => row.GetInt32(0), Ct);
        var others = Enumerable
            .Range(0, 30)
            .Select(async i =>
            {
                await using var work = store.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid()));
                work.Execute(store.Effect("shared"));
                if (i % 3 == 1)
                {
                    work.Execute(new Statement("DELETE FROM effect WHERE name = 'nobody'") { MustAffect = "somebody" });
                }

                if (i % 3 == 2)
                {
                    // It has had its turn and takes everything back.
                    await work.BeginAsync(Ct);
                    return false;
                }

                await work.CommitAsync(Ct);
                // Read beside the writer: who is told that it is stored finds it there.
                return await store.EffectsAsync("shared") > 0;
            })
            .ToList();
        holder.Execute(store.Effect("first"));
        await holder.CommitAsync(Ct);
        (await store.EffectsAsync("first")).ShouldBe(1);

        for (var i = 0; i < others.Count; i++)
        {
            if (i % 3 == 1)
            {
                await Should.ThrowAsync<GuardFailedException>(others[i]);
            }
            else
            {
                (await others[i]).ShouldBe(i % 3 == 0);
            }
        }

        (await store.EffectsAsync("shared")).ShouldBe(10);
        (await store.CountAsync("inbox")).ShouldBe(10);
    }

    [Fact]
    public async Task Whoever_came_second_finds_stored_what_the_first_one_made()
    {
        await using var store = await SqliteStores.StartAsync(null);
        await store.Units.ExecuteAsync(new Statement("CREATE TABLE one (id INTEGER PRIMARY KEY)"), Ct);
        for (var i = 0; i < 50; i++)
        {
            var id = i;
            async Task<long> TakeAsync()
            {
                try
                {
                    await store.Units.ExecuteAsync(new Statement("INSERT INTO one (id) VALUES (@id)", ("id", id, ColumnKind.Int32)), Ct);
                }
                catch (Microsoft.Data.Sqlite.SqliteException taken) when (taken.SqliteErrorCode == 19)
                {
                    // Somebody else has it.
                }

                return (
                    await store.Units.QueryAsync(
                        new Statement("SELECT count(*) FROM one WHERE id = @id", ("id", id, ColumnKind.Int32)),
                        row => row.GetInt64(0),
                        Ct
                    )
                )[0];
            }

            (await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(TakeAsync)))).ShouldAllBe(found => found == 1);
        }
    }

    [Fact]
    public async Task When_the_database_ends_a_shared_transaction_everybody_in_it_hears_so_and_the_next_one_goes_on()
    {
        await using var store = await SqliteStores.StartAsync(null);
        await using var holder = store.Units.Create();
        await holder.QueryAsync(new Statement("SELECT 1"), row => row.GetInt32(0), Ct);
        await using var breaker = store.Units.Create();
        var breaking = breaker.QueryAsync(new Statement("SELECT 1"), row => row.GetInt32(0), Ct).AsTask();
        holder.Execute(store.Effect("lost"));
        var committing = holder.CommitAsync(Ct);
        await breaking;
        committing.IsCompleted.ShouldBeFalse();

        // As SQLite does it by itself when the disk is full.
        breaker.Execute(new Statement("ROLLBACK"));
        await Should.ThrowAsync<Exception>(() => breaker.CommitAsync(Ct));

        await Should.ThrowAsync<Exception>(committing);
        (await store.EffectsAsync("lost")).ShouldBe(0);
        await store.Units.ExecuteAsync(store.Effect("next"), Ct);
        (await store.EffectsAsync("next")).ShouldBe(1);
    }

    [Fact]
    public async Task A_commit_reaches_the_disk_before_it_is_acknowledged()
    {
        await using var store = await SqliteStores.StartAsync(null);
        await using var work = store.Units.Create();
        (await work.QueryAsync(new Statement("PRAGMA journal_mode"), reader => reader.GetString(0), Ct)).ShouldBe(["wal"]);
        (await work.QueryAsync(new Statement("PRAGMA synchronous"), reader => reader.GetInt32(0), Ct)).ShouldBe([2]);
    }
}
