using System.Collections.Concurrent;
using System.Net;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;

namespace Coordination.TestHost.Tests.Differential;

/// <summary>What happens to the first try of a call on the engine. A plain run has no faults, because the engine's retries must hide them.</summary>
public enum Fault
{
    None,
    RateLimited,
    Busy,
    AnswerLost,
    ServerError,
    KilledBefore,
    KilledAfter,
}

/// <summary>The outside of one run: services that deduplicate by key, a balance, and the application's database.</summary>
public sealed class World : IDisposable
{
    private const int MaxKills = 2;

    private readonly ConcurrentDictionary<string, string> acts = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> tried = new(StringComparer.Ordinal);
    private readonly SqliteConnection keeper = new($"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared;Pooling=false");
    private int balance = 200;
    private int kills;

    public World()
    {
        keeper.Open();
        using var db = Open();
        db.Database.EnsureCreated();
        db.Add(new Account { Balance = 1_000 });
        db.SaveChanges();
    }

    /// <summary>Kills the calling attempt; null in a plain run.</summary>
    public Func<Task>? Kill { get; set; }

    /// <summary>Lets a child run find this world.</summary>
    public int Number { get; init; }

    public int Kills => Math.Min(kills, MaxKills);

    public BankDb Open() => new(new DbContextOptionsBuilder<BankDb>().UseSqlite(keeper.ConnectionString).Options);

    /// <summary>Returns what has been done, in a fixed order. A change of the balance counts once for each unit, so that a part of the work is a subset.</summary>
    public string[] Done()
    {
        using var db = Open();
        return
        [
            .. acts.Values.Order(StringComparer.Ordinal),
            .. Enumerable.Repeat("-1", 1_000 - db.Accounts.Single().Balance),
            .. db
                .Payouts.AsEnumerable()
                .SelectMany(payout => payout.Status is null ? ["payout"] : new[] { "payout", payout.Status })
                .Order(StringComparer.Ordinal),
        ];
    }

    public Task<string> ReadAsync(string name, Fault fault) => CallAsync(name, fault, () => { });

    public Task<string> ActAsync(string name, string? key, Fault fault) =>
        CallAsync(name, fault, () => acts.TryAdd(key ?? $"{Guid.NewGuid()}", name));

    public Task<string> PayAsync(string name, string key, int amount) =>
        CallAsync(name, Fault.None, () => Interlocked.Add(ref balance, acts.TryAdd(key, name) ? -amount : 0));

    public Task<int> BalanceAsync() => Task.FromResult(balance);

    public Task<string> FailAsync(Exception error) => CallAsync("", Fault.None, () => throw error);

    /// <summary>Refuses the first try of a call.</summary>
    public void Interrupt(string name, Fault fault)
    {
        if (fault is Fault.RateLimited or Fault.Busy && IsFirstTry(name))
            throw new TransientFailure("Busy.") { RetryAfter = fault == Fault.RateLimited ? TimeSpan.FromSeconds(40) : null };
    }

    public void Dispose() => keeper.Dispose();

    private bool IsFirstTry(string name) => Kill is not null && tried.TryAdd(name, true);

    private async Task<string> CallAsync(string name, Fault fault, Action act)
    {
        await Task.Yield();
        Interrupt(name, fault);
        fault = IsFirstTry(name) ? fault : Fault.None;
        if (fault == Fault.KilledBefore && Interlocked.Increment(ref kills) <= MaxKills)
            await Kill!();
        act();
        if (fault == Fault.KilledAfter && Interlocked.Increment(ref kills) <= MaxKills)
            await Kill!();
        return fault switch
        {
            Fault.AnswerLost => throw new IOException("The connection was reset."),
            Fault.ServerError => throw new HttpRequestException("Bad gateway.", null, HttpStatusCode.BadGateway),
            _ => name,
        };
    }
}

/// <summary>The input of a child run.</summary>
public sealed record Errand(int World, string Name, bool Pays, bool Fails)
{
    public static AgentContract<Errand, string> Contract { get; } = new("errand");
}

public sealed class BankDb(DbContextOptions<BankDb> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    public DbSet<Payout> Payouts => Set<Payout>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddEffectReceipts();
}

public sealed class Account
{
    public int Id { get; set; }

    public int Balance { get; set; }
}

public sealed class Payout
{
    public int Id { get; set; }

    public string? Status { get; set; }
}
