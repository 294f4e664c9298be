using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Typed;

public sealed class The_value_of_a_transaction : IDisposable
{
    private readonly SqliteConnection database = new("Data Source=:memory:");
    private readonly ServiceProvider services;

    public The_value_of_a_transaction()
    {
        database.Open();
        services = new ServiceCollection().AddDbContext<Ledger>(options => options.UseSqlite(database)).BuildServiceProvider();
        Db.Database.EnsureCreated();
    }

    private Ledger Db => services.GetRequiredService<Ledger>();

    [Fact]
    public async Task Has_the_generated_key_in_a_replay_and_if_only_the_receipt_tells_of_the_commit()
    {
        static async Task<int> BookAsync(AgentContext context, string claim)
        {
            int id = await context.Transaction(
                "book",
                new { claim },
                async (Ledger db, CancellationToken token) => (await db.AddAsync(new Payout { Claim = claim }, token)).Entity,
                payout => payout.Id
            );
            return id;
        }

        var first = NewJournal();

        int[] ids = [await BookAsync(first, "a"), await BookAsync(await first.NextAttemptAsync(), "a"), await BookAsync(NewJournal(), "a")];

        ids.ShouldBe([1, 1, 1]);
        Db.Set<Payout>().Count().ShouldBe(1);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1_000)]
    public async Task Comes_back_whole_from_the_receipt(int? length)
    {
        var value = length is null ? null : string.Concat(Enumerable.Range(0, length.Value));

        await WriteAsync(value);

        (await WriteAsync("another")).ShouldBe(value);
    }

    [Fact]
    public async Task That_is_too_large_rolls_the_write_back()
    {
        (await Should.ThrowAsync<EffectFailure>(WriteAsync(new string('x', 5_000)))).Message.ShouldContain("Return a key");

        Db.Set<Payout>().ShouldBeEmpty();
    }

    [Fact]
    public async Task Is_not_stored_unless_asked_for_and_is_then_not_invented()
    {
        await NewJournal().Transaction("book", null, (Ledger db, CancellationToken token) => db.SaveChangesAsync(token));

        Db.Set<Dictionary<string, object>>("CoordinationEffectReceipt").Count().ShouldBe(1);
        (await Should.ThrowAsync<PermanentFailure>(WriteAsync("a"))).Message.ShouldContain("committed without a value");
    }

    public void Dispose()
    {
        services.Dispose();
        database.Dispose();
    }

    /// <summary>The same step, whose journal has nothing of an earlier try.</summary>
    private TestAgentContext NewJournal() => new() { Services = services };

    private Task<string?> WriteAsync(string? value) =>
        NewJournal()
            .Transaction("book", null, (Ledger db, CancellationToken _) => Task.FromResult(db.Add(new Payout { Claim = "a" })), _ => value);

    public sealed class Payout
    {
        public int Id { get; set; }
        public required string Claim { get; init; }
    }

    public sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddEffectReceipts().Entity<Payout>();
    }
}
