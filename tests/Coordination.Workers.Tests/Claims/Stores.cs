using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Workers.Tests;

/// <summary>Claims on a SQLite file.</summary>
[Trait("run", "alone")]
public sealed class Claims_on_SQLite : ClaimContract
{
    private readonly string folder = Path.Combine(Path.GetTempPath(), $"workers-{Guid.NewGuid():N}");

    public override ValueTask InitializeAsync()
    {
        Directory.CreateDirectory(folder);
        return ValueTask.CompletedTask;
    }

    private protected override void UseStore(IServiceCollection services) =>
        services.AddSqliteStore(options => options.Path = Path.Combine(folder, "test.db"));

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        Directory.Delete(folder, recursive: true);
    }
}

/// <summary>Claims on PostgreSQL.</summary>
[Trait("needs", "servers")]
[Trait("depends", "server-version")]
[Trait("run", "alone")]
public sealed class Claims_on_PostgreSQL : ClaimContract
{
    private string connection = "";

    public override async ValueTask InitializeAsync()
    {
        var server = await TestServers.Postgres(TestContext.Current.CancellationToken);
        connection = await server.NewInstallationAsync(TestContext.Current.CancellationToken);
    }

    private protected override void UseStore(IServiceCollection services) =>
        services.AddPostgresStore(options => options.ConnectionString = connection);

    /// <summary>Journals lock the claims of a group of attempts in any order while their leases are renewed.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leases_are_renewed_beside_a_journal_that_holds_one_claim_and_wants_the_next(bool other)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var node = await WorkerNode.CreateAsync(UseStore, "a");
        node.Script.Execute = Script.Forever;
        await node.DeliverAsync(WorkerNode.Order("one"));
        await node.DeliverAsync(WorkerNode.Order("two"));
        await Eventually.Until(() => node.Get<RunningAttempts>().Count == 2, WorkerNode.MaxWait, "both to run", ct);
        Guid[] ids = [.. node.Get<RunningAttempts>().All.Select(attempt => attempt.Claim.Id).Order()];
        var (first, second) = other ? (ids[1], ids[0]) : (ids[0], ids[1]);
        await using var journal = node.Units.Create();
        async Task HoldAsync(Guid id) =>
            await journal.QueryAsync(
                new Statement("SELECT 1 FROM coordination.step_claim WHERE id = @id FOR SHARE", ("id", id, ColumnKind.Uuid)),
                row => row.GetInt32(0),
                ct
            );

        await HoldAsync(first);
        (await node.Get<ClaimStore>().RenewUnlockedAsync(ids, ct)).ShouldHaveSingleItem().Id.ShouldBe(second);
        var renewing = node.Get<ClaimStore>().TryRenewAsync(first, WorkerNode.MaxWait, ct);
        await Eventually.Until(async () => await WaitingAsync(node) == 1, WorkerNode.MaxWait, "the renewal to wait", ct);
        await HoldAsync(second);
        await journal.CommitAsync(ct);

        (await renewing).ShouldNotBeNull().ShouldHaveSingleItem().Id.ShouldBe(first);
    }

    [Fact]
    public async Task A_slot_is_free_while_its_reply_commits_unless_as_many_replies_as_slots_are_uncommitted()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var node = await WorkerNode.CreateAsync(UseStore, "a", agent: agent => agent.Concurrency = 1);
        var slots = node.Agent.Slots;
        await using var blocker = node.Units.Create();
        await blocker.QueryAsync(new Statement("LOCK TABLE coordination.outbox IN SHARE MODE"), _ => 1, ct);
        var (first, second) = (WorkerNode.Order("one"), WorkerNode.Order("two"));

        await node.DeliverAsync(first);
        await Eventually.Until(async () => await WaitingAsync(node) == 1, WorkerNode.MaxWait, "the first reply to wait", ct);
        slots.Free.ShouldBe(1);
        await node.DeliverAsync(second);
        await Eventually.Until(async () => await WaitingAsync(node) == 2, WorkerNode.MaxWait, "the second reply to wait", ct);
        slots.Free.ShouldBe(0);
        await blocker.CommitAsync(ct);

        await node.AnswerAsync<StepCompleted>(first.RunId);
        await node.AnswerAsync<StepCompleted>(second.RunId);
        await Eventually.Until(() => node.Get<RunningAttempts>().Count == 0 && slots.Free == 1, WorkerNode.MaxWait, "a free slot", ct);
    }

    private static async Task<long> WaitingAsync(WorkerNode node) =>
        (
            await node.Units.QueryAsync(
                new Statement("SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"),
                row => row.GetInt64(0)
            )
        )[0];
}
