using System.Transactions;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.EndToEnd.Tests.Transactions;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_caller_in_a_transaction_scope(Shop shop) : IClassFixture<Shop>
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rolls_back_no_run_of_other_callers()
    {
        await using var program = shop.Client("Enlist=true");
        var runs = program.GetRequiredService<RunClient>();

        Task<Guid>[] submitted;
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            // The first two start the commit lanes; the others join their groups.
            submitted = [Submit(), Submit()];
            using (new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled))
                submitted = [.. submitted, .. Enumerable.Range(0, 14).Select(_ => Submit())];
            await Task.WhenAll(submitted);
        }

        var ends = await Task.WhenAll(submitted.Select(async run => await runs.WaitAsync(await run, Soon, Ct)));
        ends.ShouldAllBe(end => end.Status == "completed");

        Task<Guid> Submit() => runs.SubmitAsync(Shop.Ship(Shop.NewOrder()), cancellationToken: Ct);
    }

    [Theory]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled, false, false)]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled, true, true)]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled, false, true)]
    [InlineData(TransactionScopeAsyncFlowOption.Suppress, true, false)]
    [InlineData(TransactionScopeAsyncFlowOption.Suppress, false, true)]
    public async Task Gets_what_it_gets_outside_and_keeps_its_own_transaction(
        TransactionScopeAsyncFlowOption flow,
        bool completes,
        bool ownDataSource
    )
    {
        var services = new ServiceCollection().AddCoordinationClient(shop.Fleet.Database);
        if (ownDataSource)
            services.AddSingleton(_ => NpgsqlDataSource.Create(shop.Fleet.Database));
        await using var program = services.BuildServiceProvider();
        var (runs, stops) = (program.GetRequiredService<RunClient>(), program.GetRequiredService<StopClient>());
        var (order, id) = (Shop.NewOrder(), new SubmitOptions { RunId = Guid.CreateVersion7() });

        // A scope that does not flow belongs to its thread, so this caller blocks.
        await Task.Factory.StartNew(
            () =>
            {
                using var scope = new TransactionScope(flow);
                using var connection = shop.Database.OpenConnection();
                connection.OrderAsync(order).GetAwaiter().GetResult();
                runs.SubmitAsync(Shop.Ship(order), id, Ct).GetAwaiter().GetResult();
                runs.WaitAsync(id.RunId.Value, Soon, Ct).GetAwaiter().GetResult().Status.ShouldBe("completed");
                runs.CancelAsync(id.RunId.Value, "ana", cancellationToken: Ct).GetAwaiter().GetResult();
                stops.StopAsync(StopTarget.Tool("t" + order), order, cancellationToken: Ct).GetAwaiter().GetResult();
                Transaction.Current!.TransactionInformation.DistributedIdentifier.ShouldBe(Guid.Empty);
                if (completes)
                    scope.Complete();
                // Transaction.Current throws between Complete and Dispose.
                runs.GetAsync(id.RunId.Value, Ct).GetAwaiter().GetResult().ShouldNotBeNull();
            },
            Ct,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

        (await shop.HasOrderAsync(order)).ShouldBe(completes);
        (await stops.ListAsync(cancellationToken: Ct)).ShouldContain(stop => stop.SetBy == order);
    }

    [Fact]
    public async Task That_is_an_agent_loses_no_journal_record_and_its_effect_sees_the_scope()
    {
        var run = await shop.Fleet.SubmitAsync(Shop.Ship(Shop.NewOrder(), inScope: true));

        var end = await shop.Fleet.Runs.WaitAsync(run, Soon, Ct);

        end.Outputs["ship"].GetProperty("sawTransaction").GetBoolean().ShouldBeTrue();
        (await shop.Fleet.CountAsync("effect_journal", $"run_id = '{run}'")).ShouldBeGreaterThanOrEqualTo(2);
    }

    [Fact]
    public async Task Still_enlists_its_own_statements_with_the_data_source_from_the_container()
    {
        await using var program = new ServiceCollection().AddCoordinationClient(shop.Fleet.Database, isolate: false).BuildServiceProvider();
        var order = Shop.NewOrder();

        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await using var connection = await program.GetRequiredService<NpgsqlDataSource>().OpenConnectionAsync(Ct);
            await connection.OrderAsync(order);
        }

        (await shop.HasOrderAsync(order)).ShouldBeFalse();
    }

    [Fact]
    public async Task Rolls_back_no_migration()
    {
        var empty = await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct);
        await using var program = new ServiceCollection()
            .AddCoordinationClient(empty)
            .AddSingleton(_ => NpgsqlDataSource.Create(empty))
            .BuildServiceProvider();
        var migrator = program.GetRequiredService<SchemaMigrator>();

        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
            await migrator.MigrateAsync(cancellationToken: Ct);

        (await migrator.PendingAsync(Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Leaves_nothing_of_its_context_in_the_processes_that_it_starts()
    {
        var caller = new Caller();
        await using var fleet = await caller.RunAsync(async () =>
        {
            var started = await Fleet.StartAsync(Ct);
            await started.WorkAsync(services => services.AddAgent<Shipper>("shipper"), "shipper");
            return started;
        });

        await caller.ShouldBeAbsentFromAsync(async () =>
            (await fleet.Runs.WaitAsync(await fleet.SubmitAsync(Shop.Ship("1")), Soon, Ct)).Status.ShouldBe("completed")
        );
    }
}
