namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD013.</summary>
[Trait("tier", "ci")]
public sealed class An_entity_that_leaves_a_function
{
    [Theory]
    [InlineData("""await context.Read("r", null, t => db.Accounts.SingleAsync(a => a.Id == 1, t));""")]
    [InlineData("""await context.Read("r", null, async _ => await db.Accounts.FindAsync(1) ?? throw new PermanentFailure("None."));""")]
    [InlineData("""await context.Read("r", null, _ => db.FindAsync<Account>(1).AsTask());""")]
    [InlineData(
        """await context.Read("r", null, async _ => { var query = db.Set<Account>().Include(a => a.Parent); var all = await query.ToListAsync(); return all; });"""
    )]
    [InlineData("""await context.Read("r", null, async _ => new { Account = await db.Accounts.FirstAsync(), Fee = 1 });""")]
    [InlineData("""await context.Read("r", null, _ => (from a in db.Accounts where a.Id > 1 select a).ToArrayAsync());""")]
    [InlineData("""await context.Read("r", null, Load);""", "Task<Account> Load(CancellationToken t) => db.Accounts.FirstAsync(t);")]
    [InlineData(
        """await context.Read("r", null, _ => accounts.Find());""",
        "IAccounts accounts; interface IAccounts { Task<Account> Find(); } class Accounts(Ledger l) : IAccounts { public Task<Account> Find() => l.Accounts.FirstAsync(); }"
    )]
    [InlineData(
        """await context.Effect("e", Keyed, null, async (_, _) => { var a = await db.Accounts.FirstAsync(); a.Balance--; await db.SaveChangesAsync(); return a; });"""
    )]
    public Task Is_reported_if_it_is_tracked(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync("COORD013", "untracked copy of this Account");

    [Theory]
    [InlineData("""await context.Read("r", null, _ => db.Accounts.AsNoTracking().Where(a => a.Id == 1).SingleAsync());""")]
    [InlineData("""await context.Read("r", null, _ => db.Accounts.Select(a => new { a.Id, a.Balance }).ToListAsync());""")]
    [InlineData("""await context.Read("r", null, _ => db.Accounts.Select(a => new Account { Id = a.Id }).ToListAsync());""")]
    [InlineData("""await context.Read("r", null, async _ => (await db.Accounts.FirstAsync()).Balance);""")]
    [InlineData(
        """await context.Read("r", null, async _ => { var a = await db.Accounts.FirstAsync(); return new Account { Balance = a.Balance }; });"""
    )]
    [InlineData("""await context.Read("r", null, async _ => { using var own = new Ledger(); return await own.Accounts.FirstAsync(); });""")]
    [InlineData(
        """await context.Read("r", null, async _ => { using var own = await contexts.CreateDbContextAsync(); return await own.Accounts.FirstAsync(); });""",
        "IDbContextFactory<Ledger> contexts;"
    )]
    [InlineData(
        """await context.Read("r", null, _ => db.Accounts.FirstAsync());""",
        "void Configure(DbContextOptionsBuilder o) => o.UseQueryTrackingBehavior(QueryTrackingBehavior.NoTracking);"
    )]
    public Task Is_accepted_if_it_is_not(string code, string members = "") => new AnalyzedAgent(code, members).ShouldPassAsync();
}
