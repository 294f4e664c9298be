using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Coordination.Monitor;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Migrations.Operations;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>An existing database never runs a migration again, so an edit would reach only new databases.</summary>
[Trait("kind", "compatibility")]
public sealed partial class Released_migrations
{
    [Fact]
    public void Keep_their_SQL() => Released.ShouldStand("migrations.txt", Contexts().SelectMany(Hashes));

    [Fact]
    public void Keep_the_transactions_that_release_locks_early()
    {
        var outsideTheTransaction =
            from context in Contexts()
            let assembly = context.GetService<IMigrationsAssembly>()
            from migration in assembly.Migrations
            let parts = assembly.CreateMigration(migration.Value, context.Database.ProviderName!).UpOperations.Cast<SqlOperation>()
            where parts.Any(part => part.SuppressTransaction)
            select $"{migration.Key}: {string.Join(' ', parts.Select(part => part.SuppressTransaction ? "alone" : "rest"))}";

        string[] released =
        [
            "20261227100300_TeamAuthority: alone alone alone alone alone",
            "20261227150100_Spend: alone alone",
            "20261227150200_RunBudgets: alone alone",
            "20261228080100_Locks: alone rest",
            "20261229200200_Messages: alone rest",
        ];
        released.ShouldBeSubsetOf(outsideTheTransaction.ToList());
    }

    [Fact]
    public void Keep_their_public_classes()
    {
        Migration[] migrations =
        [
            new Persistence.Migrations.Postgres.OutboxSize(),
            new Sagas.Migrations.Sqlite.InitialRuns(),
            new Sagas.Migrations.ConsensusPostgres.OwnBallots(),
            new Workers.Migrations.Postgres.Effects(),
            new Monitor.Migrations.Sqlite.Notices(),
        ];

        migrations.ShouldAllBe(migration => migration.UpOperations.Count > 0);
    }

    private static IEnumerable<DbContext> Contexts() =>
        [
            new PostgresMessagingDbContext(DesignTimeOptions.Postgres<PostgresMessagingDbContext>("messaging")),
            new SqliteMessagingDbContext(DesignTimeOptions.Sqlite<SqliteMessagingDbContext>("messaging")),
            new PostgresRunsDbContext(DesignTimeOptions.Postgres<PostgresRunsDbContext>("runs")),
            new SqliteRunsDbContext(DesignTimeOptions.Sqlite<SqliteRunsDbContext>("runs")),
            new PostgresConsensusDbContext(DesignTimeOptions.Postgres<PostgresConsensusDbContext>("consensus")),
            new SqliteConsensusDbContext(DesignTimeOptions.Sqlite<SqliteConsensusDbContext>("consensus")),
            new PostgresWorkersDbContext(DesignTimeOptions.Postgres<PostgresWorkersDbContext>("workers")),
            new SqliteWorkersDbContext(DesignTimeOptions.Sqlite<SqliteWorkersDbContext>("workers")),
            new PostgresMonitorDbContext(DesignTimeOptions.Postgres<PostgresMonitorDbContext>("monitor")),
            new SqliteMonitorDbContext(DesignTimeOptions.Sqlite<SqliteMonitorDbContext>("monitor")),
        ];

    private static IEnumerable<Item> Hashes(DbContext context)
    {
        var script = Testing.MigrationScript.Normalized(
            context.GetService<IMigrator>().GenerateScript(options: MigrationsSqlGenerationOptions.NoTransactions)
        );
        var start = 0;
        foreach (Match entry in HistoryEntry().Matches(script))
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes(script[start..entry.Index].Trim()));
            yield return new Item($"{context.GetType().Name} {entry.Groups["id"]}", Convert.ToHexStringLower(hash));
            start = entry.Index + entry.Length;
        }
    }

    /// <summary>Ends each migration. It is not hashed, because it contains EF Core's version.</summary>
    [GeneratedRegex(
        """INSERT INTO \S+ \("MigrationId", "ProductVersion"\)\nVALUES \('(?<id>\w+)', '[^']+'\);""",
        RegexOptions.None,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex HistoryEntry();
}
