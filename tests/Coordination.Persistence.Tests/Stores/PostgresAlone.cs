using Coordination.Testing;
using Npgsql;

namespace Coordination.Persistence.Tests;

/// <summary>What holds for PostgreSQL alone: round trips, lost connections, users with few rights.</summary>
[Trait("needs", "servers")]
[Trait("depends", "server-version")]
public sealed class On_PostgreSQL
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_unit_of_work_that_reads_nothing_is_one_round_trip_and_one_that_reads_is_two()
    {
        var database = await PostgresStores.NewDatabaseAsync();
        await using (await PostgresStores.StartAsync(null, database)) { }

        var settings = new NpgsqlConnectionStringBuilder(database);
        await using var counter = new RoundTripCounter(settings.Host!, settings.Port);
        (settings.Host, settings.Port) = ("127.0.0.1", counter.Port);
        await using var store = await PostgresStores.StartAsync(null, settings.ConnectionString, migrate: false);

        async Task Write()
        {
            await using var work = store.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid()));
            work.Execute(store.Effect("a") with { MustAffect = "always" });
            work.Send(StoreFixture.Message() with { GroupId = Guid.NewGuid(), Ordered = true });
            work.Send(StoreFixture.Timer(Guid.NewGuid(), TimeSpan.FromHours(1)));
            work.CancelTimer(Guid.NewGuid());
            work.MoveTimer(Guid.NewGuid(), TimeSpan.FromHours(1));
            await work.CommitAsync(Ct);
        }

        async Task ReadAndWrite(bool begin)
        {
            await using var work = store.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid()));
            if (begin)
            {
                (await work.BeginAsync(Ct)).ShouldBeTrue();
            }

            (await work.QueryAsync(new Statement("SELECT 7"), r => r.GetInt32(0), Ct)).ShouldBe([7]);
            work.Execute(store.Effect("a"));
            work.Send(StoreFixture.Message());
            await work.CommitAsync(Ct);
        }

        // The pool fills and statements are prepared.
        for (var i = 0; i < 3; i++)
        {
            await Write();
            await ReadAndWrite(begin: true);
            await ReadAndWrite(begin: false);
        }

        (await counter.CountAsync(Write)).ShouldBe(1);
        (await counter.CountAsync(() => ReadAndWrite(begin: false))).ShouldBe(2);
        (await counter.CountAsync(() => ReadAndWrite(begin: true))).ShouldBe(3);
        (await counter.CountAsync(async () => await store.Units.Create().DisposeAsync())).ShouldBe(0);
    }

    [Fact]
    public async Task A_database_that_takes_no_changes_is_unhealthy_and_says_so()
    {
        var database = await PostgresStores.NewDatabaseAsync();
        await using (await PostgresStores.StartAsync(null, database)) { }

        var closed = new NpgsqlConnectionStringBuilder(database) { Options = "-c default_transaction_read_only=on" };
        await using var store = await PostgresStores.StartAsync(null, closed.ConnectionString, migrate: false);
        (await store.Get<IOutboxStore>().FiguresAsync(Ct)).IsReadOnly.ShouldBeTrue();
    }

    /// <summary>A machine that is lost closes nothing: what it had locked must not wait for the two hours of TCP's defaults.</summary>
    [Fact]
    public async Task The_server_lets_go_of_a_process_that_has_vanished_and_keeps_stricter_limits()
    {
        (await LimitsAsync(await PostgresStores.NewDatabaseAsync())).ShouldBe(("10min", "30"));
        var strict = new NpgsqlConnectionStringBuilder(await PostgresStores.NewDatabaseAsync())
        {
            Options = "-c idle_in_transaction_session_timeout=2s -c tcp_keepalives_idle=20",
        };
        (await LimitsAsync(strict.ConnectionString)).ShouldBe(("2s", "20"));

        static async Task<(string, string)> LimitsAsync(string database)
        {
            await using var store = await PostgresStores.StartAsync(null, database);
            await using var work = store.Units.Create();
            var text = "SELECT current_setting('idle_in_transaction_session_timeout'), current_setting('tcp_keepalives_idle')";
            return (await work.QueryAsync(new Statement(text), row => (row.GetString(0), row.GetString(1)), Ct))[0];
        }
    }

    [Fact]
    public async Task A_migration_that_another_one_holds_up_for_half_an_hour_says_so_and_ends()
    {
        await using var pool = NpgsqlDataSource.Create(await PostgresStores.NewDatabaseAsync());
        await using var other = await new PostgresDatabase(new StoreDataSource(pool), TimeProvider.System).LockForMigrationAsync(Ct);

        var waiting = new PostgresDatabase(new StoreDataSource(pool), new HastyClock(TimeSpan.FromMinutes(20))).LockForMigrationAsync(Ct);

        (await Should.ThrowAsync<TimeoutException>(waiting)).Message.ShouldContain("has been under way for 30 minutes");
    }

    [Fact]
    public async Task A_process_that_starts_with_a_hundred_messages_asks_a_slow_server_for_a_few_connections()
    {
        var settings = new NpgsqlConnectionStringBuilder(await PostgresStores.NewDatabaseAsync()) { MaxPoolSize = 100 };
        await using var slow = new TcpProxy(settings.Host!, settings.Port) { Delay = TimeSpan.FromMilliseconds(20) };
        (settings.Host, settings.Port) = ("127.0.0.1", slow.Port);
        await using var store = await PostgresStores.StartAsync(null, settings.ConnectionString, migrate: false);

        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => store.Units.QueryAsync(new Statement("SELECT 7"), r => r.GetInt32(0), Ct)));

        slow.Connections.ShouldBeLessThan(40);
    }

    [Fact]
    public async Task What_need_not_last_is_committed_so_without_a_warning()
    {
        await using var store = await PostgresStores.StartAsync(null);
        await using var connection = await store.Get<NpgsqlDataSource>().OpenConnectionAsync(Ct);
        var notices = new List<string>();
        connection.Notice += (_, notice) => notices.Add(notice.Notice.MessageText);
        await using var batch = new NpgsqlBatch(connection);
        batch.BatchCommands.Add(new NpgsqlBatchCommand(store.Sql.Unhurried!.Text));
        batch.BatchCommands.Add(new NpgsqlBatchCommand("SHOW synchronous_commit"));

        await using (var reader = await batch.ExecuteReaderAsync(Ct))
        {
            await reader.NextResultAsync(Ct);
            await reader.ReadAsync(Ct);
            reader.GetString(0).ShouldBe("off");
        }

        notices.ShouldBeEmpty();
        await using var after = new NpgsqlCommand("SHOW synchronous_commit", connection);
        (await after.ExecuteScalarAsync(Ct)).ShouldBe("on");
    }

    [Fact]
    public async Task A_commit_whose_outcome_is_unknown_throws_and_hands_nothing_to_the_relay()
    {
        await using var store = await PostgresStores.StartAsync(null);
        await using (var work = store.Units.Create())
        {
            work.Send(StoreFixture.Message());
            work.OnCommitted(() => throw new InvalidOperationException("must not run"));
            work.Execute(new Statement("SELECT pg_terminate_backend(pg_backend_pid())"));
            await Should.ThrowAsync<NpgsqlException>(() => work.CommitAsync(Ct));
        }

        store.Relay.Commits.ShouldBeEmpty();
        await using var next = store.Units.Create();
        next.Send(StoreFixture.Message());
        await next.CommitAsync(Ct);
        (await store.CountAsync("outbox")).ShouldBe(1);
    }

    [Fact]
    public async Task A_user_without_the_right_to_create_tables_can_do_all_work()
    {
        var database = await PostgresStores.NewDatabaseAsync();
        var user = "runtime_" + Guid.NewGuid().ToString("N");
        await using (var owner = await PostgresStores.StartAsync(null, database))
        {
            foreach (
                var text in new[]
                {
                    $"CREATE ROLE {user} LOGIN PASSWORD 'x'",
                    $"GRANT USAGE ON SCHEMA coordination TO {user}",
                    $"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA coordination TO {user}",
                }
            )
            {
                await owner.Units.ExecuteAsync(new Statement(text), Ct);
            }
        }

        var settings = new NpgsqlConnectionStringBuilder(database) { Username = user, Password = "x" };
        await using var store = await PostgresStores.StartAsync(TimeSpan.Zero, settings.ConnectionString, migrate: false);
        await store.Get<SchemaMigrator>().EnsureCurrentAsync(Ct);
        await using (var work = store.Units.Create(new InboxKey(Guid.NewGuid(), Guid.NewGuid())))
        {
            work.Execute(store.Effect("a"));
            work.Send(StoreFixture.Message());
            work.Send(StoreFixture.Timer(Guid.NewGuid(), TimeSpan.FromHours(1)));
            await work.CommitAsync(Ct);
        }

        var outbox = store.Get<IOutboxStore>();
        var row = (await outbox.ClaimDueAsync(10, TimeSpan.FromMinutes(1), Ct)).ShouldHaveSingleItem();
        await outbox.ParkAsync(row.Id, "X", "y", Ct);
        await store.Get<RetentionSweep>().SweepAsync(Ct);
        (await outbox.FiguresAsync(Ct)).ShouldBe(new OutboxFigures(0, 1, TimeSpan.Zero, 1));
    }

    [Fact]
    public async Task Claims_find_due_rows_by_the_index_however_many_timers_wait()
    {
        await using var store = await PostgresStores.StartAsync(TimeSpan.Zero);
        await store.Units.ExecuteAsync(
            new Statement(
                """
                INSERT INTO coordination.outbox (message_id, due_at, created_at, ordered, token, message_type, destination, endpoint, content_type, body, mandatory, attempts)
                SELECT gen_random_uuid(), now() + interval '1 day', now(), false, gen_random_uuid(), 't', 'd', 'd', 'c', '', true, 0 FROM generate_series(1, 20000)
                """
            ),
            Ct
        );
        await store.Units.ExecuteAsync(new Statement("ANALYZE coordination.outbox"), Ct);
        var plan = await store.Units.QueryAsync(
            new Statement(
                "EXPLAIN SELECT id FROM coordination.outbox WHERE due_at <= (SELECT clock_timestamp()) ORDER BY due_at, id LIMIT 100"
            ),
            reader => reader.GetString(0),
            Ct
        );
        string.Join('\n', plan).ShouldContain("Index Cond: (due_at <=");
        (await store.Get<IOutboxStore>().ClaimDueAsync(100, TimeSpan.FromMinutes(1), Ct)).ShouldBeEmpty();
    }
}

/// <summary>PostgreSQL with the in-memory transport: rows are settled by their receivers.</summary>
[Trait("needs", "servers")]
public sealed class Embedded_on_PostgreSQL : EmbeddedConformance
{
    private protected override Task<StoreFixture> StoreAsync() =>
        PostgresStores.StartAsync(null, configure: options => options.Embedded = true);
}

/// <summary>So much time passes from one look at it to the next.</summary>
file sealed class HastyClock(TimeSpan pace) : TimeProvider
{
    private long looks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Increment(ref looks) * pace.Ticks;
}
