using System.Data;
using System.Data.Common;
using System.Diagnostics;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace Coordination.EndToEnd.Tests.Transactions;

/// <summary>What holds for a submission in the application's transaction on both databases.</summary>
public abstract class A_run_in_the_application_s_transaction
{
    private protected static readonly string Large = new('x', 3_000_000);

    private static readonly Contracts.AgentContract<Parcel, Shipped> Shipping = new("shipper");

    // Less than the grace time after which the sweep takes a row that a relay was told of.
    private protected static readonly TimeSpan Promptly = TimeSpan.FromSeconds(15);

    private protected static CancellationToken Ct => TestContext.Current.CancellationToken;

    private protected abstract RunClient Runs { get; }

    private protected abstract IUnitOfWorkFactory Units { get; }

    private protected abstract Task<DbConnection> OpenAsync();

    private protected abstract Task<DbConnection> OpenAnotherDatabaseAsync();

    private protected abstract DbContextOptions<ShopContext> ContextOptions { get; }

    [Fact]
    public async Task Commits_with_the_order_and_has_its_large_input_tenant_and_trace()
    {
        var order = Shop.NewOrder();
        await using var connection = await OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync(Ct);
        await connection.OrderAsync(order);
        using var request = new Activity("request").Start();

        var run = await Runs.SubmitInTransactionAsync(transaction, Shop.Ship(Large), new SubmitOptions { Tenant = "acme" }, Ct);

        (await TracesOfAsync(run)).ShouldBe(0);
        await transaction.CommitAsync(Ct);
        (await Runs.WaitAsync(run, Promptly, Ct)).Outputs["ship"].GetProperty("length").GetInt32().ShouldBe(Large.Length);
        (await CountAsync("run", "run_id", run, $"AND tenant = 'acme' AND trace_parent LIKE '%{request.TraceId}%'")).ShouldBe(1);
        (await HasOrderAsync(order)).ShouldBeTrue();
    }

    [Fact]
    public async Task Leaves_nothing_after_a_rollback_to_a_savepoint_or_of_the_whole()
    {
        await using var connection = await OpenAsync();
        Guid whole;
        await using (var rolledBack = await connection.BeginTransactionAsync(Ct))
            whole = await Runs.SubmitInTransactionAsync(rolledBack, Shop.Ship(Large), cancellationToken: Ct);
        await using var transaction = await connection.BeginTransactionAsync(Ct);
        // The name that the store gives its own savepoints.
        await transaction.SaveAsync("coordination", Ct);
        var part = await Runs.SubmitInTransactionAsync(transaction, Shop.Ship(Large), cancellationToken: Ct);
        await transaction.RollbackAsync("coordination", Ct);
        var kept = await Runs.SubmitInTransactionAsync(transaction, Shop.Ship("1"), cancellationToken: Ct);
        await transaction.CommitAsync(Ct);

        (await Runs.WaitAsync(kept, Promptly, Ct)).Status.ShouldBe("completed");
        (await TracesOfAsync(whole), await TracesOfAsync(part)).ShouldBe((0, 0));
    }

    [Fact]
    public async Task Joins_the_run_of_its_id_and_its_refusals_leave_the_transaction_usable()
    {
        var (order, id) = (Shop.NewOrder(), new SubmitOptions { RunId = Guid.CreateVersion7() });
        await Runs.WaitAsync(await Runs.SubmitAsync(Shop.Ship(order), id, Ct), Promptly, Ct);
        await using var connection = await OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.Serializable, Ct);
        await connection.OrderAsync(order);

        (await Runs.SubmitInTransactionAsync(transaction, Shop.Ship(order), id, Ct)).ShouldBe(id.RunId.Value);
        await RefusedAsync(Runs.SubmitInTransactionAsync(transaction, Shop.Ship("other"), id, Ct), "another plan");
        await Should.ThrowAsync<ArgumentException>(
            Runs.SubmitInTransactionAsync(transaction, Plan.Named("ship").Step("ship", "shipper", after: ["none"]), cancellationToken: Ct)
        );
        await Should.ThrowAsync<ArgumentException>(
            Runs.SubmitInTransactionAsync(transaction, Shop.Ship(order), new SubmitOptions { Requester = "" }, Ct)
        );
        await Should.ThrowAsync<OperationCanceledException>(
            Runs.SubmitInTransactionAsync(transaction, Shop.Ship(order), cancellationToken: new CancellationToken(canceled: true))
        );

        await transaction.CommitAsync(Ct);
        (await HasOrderAsync(order)).ShouldBeTrue();
    }

    [Fact]
    public async Task Is_refused_where_no_transaction_is_open()
    {
        var id = new SubmitOptions { RunId = Guid.CreateVersion7() };
        await using var connection = await OpenAsync();
        await using var context = new ShopContext(ContextOptions);
        const string why = "no transaction is open";

        var transaction = await connection.BeginTransactionAsync(Ct);
        await transaction.CommitAsync(Ct);
        await RefusedAsync(Runs.SubmitInTransactionAsync(transaction, Shop.Ship("1"), cancellationToken: Ct), why);
        await transaction.DisposeAsync();
        await RefusedAsync(Runs.SubmitInTransactionAsync(transaction, Shop.Ship("1"), id, Ct), why);
        await RefusedAsync(Runs.SubmitInTransactionAsync(connection, Shop.Ship("1"), id, Ct), why);
        await RefusedAsync(Runs.SubmitInTransactionAsync(context, Shop.Ship("1"), id, Ct), why);
        await connection.CloseAsync();
        await RefusedAsync(Runs.SubmitInTransactionAsync(connection, Shop.Ship("1"), id, Ct), why);

        (await TracesOfAsync(id.RunId.Value)).ShouldBe(0);
    }

    [Fact]
    public async Task Is_refused_in_another_database_or_provider()
    {
        await using var elsewhere = await OpenAnotherDatabaseAsync();
        await using var transaction = await elsewhere.BeginTransactionAsync(Ct);
        await using DbConnection foreign = elsewhere is SqliteConnection ? new NpgsqlConnection() : new SqliteConnection();

        await RefusedAsync(Runs.SubmitInTransactionAsync(transaction, Shop.Ship("1"), cancellationToken: Ct), "another database");
        await RefusedAsync(Runs.SubmitInTransactionAsync(foreign, Shop.Ship("1"), cancellationToken: Ct), foreign.GetType().Name);

        (await elsewhere.RunAsync("SELECT 'usable'")).ShouldBe("usable");
    }

    [Fact]
    public async Task Commits_with_the_changes_of_an_EF_Core_context()
    {
        var (runs, order) = (Runs, new Order(Shop.NewOrder()));
        var plan = Shop.Ship(order.Id);
        await using var db = new ShopContext(ContextOptions);

        await using var transaction = await db.Database.BeginTransactionAsync();
        db.Orders.Add(order);
        await db.SaveChangesAsync();
        var run = await runs.SubmitInTransactionAsync(db, plan);
        await transaction.CommitAsync();

        (await runs.WaitAsync(run, Promptly, Ct)).Status.ShouldBe("completed");
        (await HasOrderAsync(order.Id)).ShouldBeTrue();
    }

    [Fact]
    public async Task Can_be_submitted_by_a_contract()
    {
        await using var db = new ShopContext(ContextOptions);
        await using var transaction = await db.Database.BeginTransactionAsync(Ct);

        var run = await Runs.SubmitInTransactionAsync(
            db,
            Shipping,
            new("12", false),
            new() { IdempotencyKey = Shop.NewOrder() },
            cancellationToken: Ct
        );

        (await TracesOfAsync(run)).ShouldBe(0);
        await transaction.CommitAsync(Ct);
        (await Runs.WaitAsync(run, Promptly, Ct)).Value.Length.ShouldBe(2);
    }

    [Fact]
    public async Task Can_be_a_turn_of_which_a_rollback_or_a_refusal_leaves_nothing()
    {
        var chat = Runs.Conversation(Shipping, Shop.NewOrder());
        await using var connection = await OpenAsync();
        await RefusedAsync(chat.SendInTransactionAsync(connection, new("1", false), "m0", cancellationToken: Ct), "no transaction is open");
        Guid lost;
        await using (var rolledBack = await connection.BeginTransactionAsync(Ct))
            lost = await chat.SendInTransactionAsync(rolledBack, new("1", false), "m0", cancellationToken: Ct);
        await using var transaction = await connection.BeginTransactionAsync(Ct);

        var first = await chat.SendInTransactionAsync(transaction, new("1", false), "m1", cancellationToken: Ct);
        await Should.ThrowAsync<ConversationException>(
            chat.SendInTransactionAsync(transaction, new("other", false), "m1", cancellationToken: Ct)
        );
        var second = await chat.SendInTransactionAsync(transaction, new("22", false), "m2", new() { WhenBusy = WhenBusy.Interrupt }, Ct);
        await transaction.CommitAsync(Ct);

        (await Runs.WaitAsync(second, Promptly, Ct)).Value.Length.ShouldBe(2);
        (await chat.GetTurnsAsync(cancellationToken: Ct))
            .Select(turn => (turn.Number, turn.RunId))
            .ShouldBe([(1, first.RunId), (2, second.RunId)]);
        (await TracesOfAsync(lost)).ShouldBe(0);
    }

    private protected static async Task RefusedAsync(Task submission, string why) =>
        (await Should.ThrowAsync<InvalidOperationException>(submission)).Message.ShouldContain(why);

    private protected async Task<bool> HasOrderAsync(string order)
    {
        await using var connection = await OpenAsync();
        return await connection.RunAsync($"SELECT count(*) FROM orders WHERE id = '{order}'") is 1L;
    }

    /// <summary>Rows of the run that other connections see, counted in the order in which a submission moves.</summary>
    private protected async Task<long> TracesOfAsync(Guid run) =>
        await CountAsync("stored_body", "run_id", run)
        + await CountAsync("outbox", "group_id", run)
        + await CountAsync("run", "run_id", run);

    private async Task<long> CountAsync(string table, string column, Guid run, string more = "") =>
        (
            await Units.QueryAsync(
                new Statement(
                    $"SELECT count(*) FROM {Units.Dialect.Table(table)} WHERE {column} = @run {more}",
                    ("run", run, ColumnKind.Uuid)
                ),
                row => row.GetInt64(0),
                Ct
            )
        )[0];

    internal sealed record Order(string Id);

    internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Order>().ToTable("orders").Property(order => order.Id).HasColumnName("id");
    }
}
