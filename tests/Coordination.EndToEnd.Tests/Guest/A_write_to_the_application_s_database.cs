using System.Data.Common;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.EndToEnd.Tests.Guest;

[Trait("needs", "servers"), Trait("req", "IDM-06")]
[Trait("tier", "wide")]
public sealed class A_write_to_the_application_s_database
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("transaction", "none")]
    [InlineData("transaction", "timeout")]
    [InlineData("transaction", "deadlock")]
    [InlineData("transaction", "lost-commit")]
    [InlineData("injected", "timeout")]
    [InlineData("injected", "deadlock")]
    public async Task Leaves_one_row(string agent, string fault)
    {
        var (run, rows) = await BookAsync(agent, fault, "a");

        run.Status.ShouldBe("completed", run.Detail);
        rows.ShouldBe(1);
    }

    [Fact]
    public async Task That_the_database_refuses_fails_without_asking_a_person()
    {
        var (run, rows) = await BookAsync("transaction", "none", "too long for its column");

        (run.Status, rows).ShouldBe(("failed", 0));
    }

    [Theory]
    [InlineData("error", "failed", 0)]
    [InlineData("rollback", "failed", 0)]
    [InlineData("suspension", "completed", 1)]
    [InlineData("event", "failed", 0)]
    public async Task Is_not_committed_after_a_mishap_in_its_delegate(string mishap, string status, int expected)
    {
        var (run, rows) = await BookAsync("careless", "none", mishap);

        (run.Status, rows).ShouldBe((status, expected));
    }

    [Theory]
    [InlineData("other-context", "none", "another name")]
    [InlineData("injected", "none", "unsaved changes")]
    [InlineData("a", "no-table", "Add a migration")]
    public async Task That_cannot_be_made_names_the_remedy(string mistake, string fault, string remedy) =>
        (await BookAsync("mistaken", fault, mistake)).Run.Detail.ShouldNotBeNull().ShouldContain(remedy);

    [Fact]
    public async Task Keeps_its_event_if_only_the_receipt_tells_of_the_commit()
    {
        var (database, options) = (await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct), new ServiceCollection());
        await using var services = options
            .AddDbContext<Ledger>(ledger => ledger.UseNpgsql(database).AddInterceptors(new LostCommit("lost-commit")))
            .BuildServiceProvider();
        await using (var check = new Ledger(new DbContextOptionsBuilder<Ledger>().UseNpgsql(database).Options))
            await check.Database.EnsureCreatedAsync(Ct);
        var context = new TestAgentContext { Services = services };

        await context.Transaction<Ledger>(
            "book",
            null,
            async (db, token) =>
            {
                await db.AddAsync(new Payout { Claim = "a" }, token);
                context.Emit(new ClaimPaid("a", 1));
            }
        );

        context.Emitted<ClaimPaid>().ShouldBe([new ClaimPaid("a", 1)]);
    }

    private static async Task<(RunInfo Run, int Rows)> BookAsync(string agent, string fault, string id)
    {
        var database = await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct);
        await using var check = new Ledger(new DbContextOptionsBuilder<Ledger>().UseNpgsql(database).Options);
        await check.Database.EnsureCreatedAsync(Ct);
        if (fault == "no-table")
            await check.Database.ExecuteSqlRawAsync("DROP TABLE coordination_effect_receipt", Ct);
        await using var service = new Service();
        IInterceptor[] faults = [new FailingInsert(fault), new LostCommit(fault)];
        service.AddCoordination();
        service.Services.AddDbContext<Ledger>(options => options.UseNpgsql(database).AddInterceptors(faults));
        service
            .Services.AddAgent<Bookkeeper>("transaction")
            .AddAgent<InjectedBookkeeper>("injected")
            .AddAgent<MistakenBookkeeper>("mistaken")
            .AddAgent<CarelessBookkeeper>("careless");
        await service.StartAsync();

        return (await service.RunAsync(Plan.Named("book").Step("book", agent, new Claim(id, 700))), await check.Payouts.CountAsync(Ct));
    }

    public sealed class Payout
    {
        public int Id { get; set; }
        public required string Claim { get; init; }
        public string? Key { get; init; }
    }

    public sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
    {
        public DbSet<Payout> Payouts => Set<Payout>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddEffectReceipts();
            modelBuilder.Entity<Payout>().HasIndex(payout => payout.Key).IsUnique();
            modelBuilder.Entity<Payout>().Property(payout => payout.Claim).HasMaxLength(10);
        }
    }

    private sealed class Bookkeeper : IAgent<Claim, Claim>
    {
        public async Task<Claim> ExecuteAsync(Claim claim, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Transaction<Ledger>(
                "book",
                claim,
                async (db, token) => await db.AddAsync(new Payout { Claim = claim.Id }, token)
            );
            context.Emit(new ClaimPaid(claim.Id, claim.Cents));
            return claim;
        }
    }

    /// <summary>Looks for the key, inserts, and treats a conflict as success.</summary>
    private sealed class InjectedBookkeeper(Ledger db) : IAgent<Claim, Claim>
    {
        public async Task<Claim> ExecuteAsync(Claim claim, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("book", EffectClass.Keyed, claim, (key, token) => InsertAsync(claim, key, token));
            return claim;
        }

        private async Task<bool> InsertAsync(Claim claim, string key, CancellationToken token)
        {
            if (await db.Payouts.AnyAsync(payout => payout.Key == key, token))
                return false;
            db.Add(new Payout { Claim = claim.Id, Key = key });
            try
            {
                return await db.SaveChangesAsync(token) > 0;
            }
            catch (DbUpdateException error)
                when (error.InnerException is PostgresException { SqlState: PostgresErrorCodes.UniqueViolation })
            {
                return false;
            }
        }
    }

    private sealed class FailingInsert(string fault) : DbCommandInterceptor
    {
        private int inserts;

        public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<DbDataReader> result,
            CancellationToken cancellationToken = default
        ) =>
            (command.CommandText.Contains("INSERT INTO \"Payouts\"", StringComparison.Ordinal) && ++inserts == 1 ? fault : null) switch
            {
                "timeout" => throw new NpgsqlException("Exception while reading from stream", new TimeoutException()),
                "deadlock" => throw new PostgresException("deadlock detected", "ERROR", "ERROR", PostgresErrorCodes.DeadlockDetected),
                _ => new(result),
            };
    }

    private sealed class LostCommit(string fault) : DbTransactionInterceptor
    {
        public override Task TransactionCommittedAsync(
            DbTransaction transaction,
            TransactionEndEventData eventData,
            CancellationToken cancellationToken = default
        ) =>
            fault == "lost-commit"
                ? throw new NpgsqlException("Exception while reading from stream", new IOException())
                : Task.CompletedTask;
    }

    private sealed class CarelessBookkeeper : IAgent<Claim, Claim>
    {
        public async Task<Claim> ExecuteAsync(Claim claim, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Transaction<Ledger>("book", claim, WriteAsync);
            return claim;

            async Task WriteAsync(Ledger db, CancellationToken token)
            {
                db.Add(new Payout { Claim = claim.Id });
                await db.SaveChangesAsync(token);
                if (claim.Id == "event")
                    context.Emit(new ClaimPaid("a\0b", 1));
                var mishap = claim.Id switch
                {
                    "error" => db.Database.ExecuteSqlRawAsync("SELECT 1 / 0", token),
                    "rollback" => db.Database.RollbackTransactionAsync(token),
                    _ => context.SleepAsync(TimeSpan.FromSeconds(3), token),
                };
                await mishap.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (claim.Id == "suspension" && !mishap.IsCompletedSuccessfully)
                    db.Add(new Payout { Claim = "caught" });
            }
        }
    }

    private sealed class MistakenBookkeeper(Ledger injected) : IAgent<Claim, Claim>
    {
        public async Task<Claim> ExecuteAsync(Claim claim, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Transaction<Ledger>(
                "book",
                claim,
                async (db, token) => await (claim.Id == "injected" ? injected : db).AddAsync(new Payout { Claim = "a" }, token)
            );
            await context.Transaction<DbContext>("book", claim, (_, _) => Task.CompletedTask);
            return claim;
        }
    }
}
