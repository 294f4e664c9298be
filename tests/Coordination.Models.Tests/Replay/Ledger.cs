using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Replay;

/// <summary>The application's database of one trial. Nothing in its table prevents a duplicate.</summary>
internal sealed class Ledger(SqliteConnection connection) : DbContext
{
    public DbSet<Booking> Bookings => Set<Booking>();

    public static async Task<ServiceProvider> CreateAsync()
    {
        var services = new ServiceCollection()
            .AddSingleton(_ => new SqliteConnection("Data Source=:memory:"))
            .AddTransient<Ledger>()
            .BuildServiceProvider();
        await services.GetRequiredService<SqliteConnection>().OpenAsync();
        await services.GetRequiredService<Ledger>().Database.EnsureCreatedAsync();
        return services;
    }

    protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseSqlite(connection);

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddEffectReceipts();

    internal sealed record Booking(int Id, string Value);
}
