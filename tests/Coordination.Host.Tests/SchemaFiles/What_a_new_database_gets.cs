using Coordination.Persistence;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.SchemaFiles;

public sealed class What_a_new_database_gets
{
    private static readonly string[] AllModules = ["messaging", "runs", "consensus", "workers", "monitor"];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Is_what_EF_Core_would_run_for_all_migrations(bool postgres)
    {
        await using var provider = Services(postgres, coordination => coordination.AddRuns());
        var database = provider.GetRequiredService<StoreDatabase>();

        foreach (var module in provider.GetServices<SchemaModule>())
        {
            await using var context = module.CreateContext(database);
            var script = context.GetService<IMigrator>().GenerateScript(options: MigrationsSqlGenerationOptions.NoTransactions);
            CreationScript.Of(module, database).ShouldBe(Testing.MigrationScript.Normalized(script).Trim());
        }
    }

    [Fact]
    public async Task Is_every_module_if_the_program_hosts_runs_or_ballots()
    {
        (await ModulesAsync(coordination => coordination.AddRuns())).ShouldBe(AllModules);
        (await ModulesAsync(coordination => coordination.AddConsensus())).ShouldBe(AllModules);
    }

    [Fact]
    public async Task Is_only_messaging_if_the_program_uses_only_the_store() => (await ModulesAsync(_ => { })).ShouldBe(["messaging"]);

    private static async Task<List<string>> ModulesAsync(Action<CoordinationBuilder> configure)
    {
        await using var provider = Services(postgres: false, configure);
        var pending = await provider.GetRequiredService<SchemaMigrator>().PendingAsync(TestContext.Current.CancellationToken);
        return [.. pending.Select(step => step.Module).Distinct()];
    }

    private static ServiceProvider Services(bool postgres, Action<CoordinationBuilder> configure) =>
        new ServiceCollection()
            .AddLogging()
            .AddCoordination(coordination =>
                configure(
                    postgres
                        ? coordination.UseRabbitMq("amqp://localhost").UsePostgres("Host=localhost;Database=none")
                        : coordination.UseInMemory().UseSqlite(Path.Combine(Path.GetTempPath(), $"none-{Guid.NewGuid():N}.db"))
                )
            )
            .BuildServiceProvider();
}
