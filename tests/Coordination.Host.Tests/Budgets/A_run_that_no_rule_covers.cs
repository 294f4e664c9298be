using Coordination.Persistence;
using Coordination.Persistence.Tests;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Budgets;

/// <summary>A proxy records every request of a process that is host, worker and client.</summary>
[Trait("needs", "servers"), Trait("tier", "wide"), Trait("req", "BKP-11")]
public sealed class A_run_that_no_rule_covers
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Executes_no_statement_about_budgets_whether_or_not_other_customers_have_them()
    {
        // Without TLS and prepared statements, the proxy sees the SQL of every request.
        var database = new NpgsqlConnectionStringBuilder(await (await TestServers.Postgres(Token)).NewInstallationAsync(Token))
        {
            SslMode = SslMode.Disable,
            MaxAutoPrepare = 0,
        };
        await using var counter = new RoundTripCounter(database.Host!, database.Port);
        (database.Host, database.Port) = ("127.0.0.1", counter.Port);
        var broker = await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token);
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq($"{broker}").UsePostgres(database.ConnectionString).AddRuns());
        builder.Services.AddRunClient().AddAgent<Asker>("asker");
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: Token);
        await host.StartAsync(Token);

        (await AboutBudgetsAsync("free")).ShouldBeEmpty();
        await host
            .Services.GetRequiredService<BudgetClient>()
            .SetAsync(BudgetScope.Key("default/paid-*"), BudgetPeriod.Month, "ana", tokens: 1_000_000, cancellationToken: Token);

        (await AboutBudgetsAsync("free")).ShouldBeEmpty();
        (await AboutBudgetsAsync("paid-1")).ShouldAllBe(request => request.Contains("coordination.charge(", StringComparison.Ordinal));
        (await AboutBudgetsAsync("paid-1")).Count.ShouldBe(1);
        await host.StopAsync(Token);

        // The first run fills the caches. The settler's regular read, which existed before the rules, then keeps theirs fresh.
        async Task<List<string>> AboutBudgetsAsync(string key)
        {
            await RunAsync(key);
            await host.Services.GetRequiredService<SpendSettler>().SettleAsync(Token);
            var requests = await counter.RecordAsync(() => RunAsync(key));
            string[] marks = ["budget_rule", "coordination.charge(", "INTO coordination.budget (id, tenant", "JOIN coordination.budget b"];
            return
            [
                .. requests.Where(request =>
                    marks.Any(mark => request.Contains(mark, StringComparison.Ordinal))
                    && !request.Contains("AS unlogged", StringComparison.Ordinal)
                ),
            ];
        }

        async Task RunAsync(string key)
        {
            var runs = host.Services.GetRequiredService<RunClient>();
            var run = await runs.SubmitAsync(
                Plan.Named("ask").Step("one", "asker", new Question("Why?")),
                new() { FairnessKey = key },
                Token
            );
            (await runs.WaitAsync(run, TimeSpan.FromSeconds(30), Token)).Status.ShouldBe(RunInfo.Completed);
        }
    }

    private sealed record Question(string Text);

    private sealed class Asker : IAgent<Question, string>
    {
        public async Task<string> ExecuteAsync(Question question, AgentContext context, CancellationToken cancellationToken)
        {
            using var model = new Spenders.Model();
            return (await context.Ask(model, [new(Microsoft.Extensions.AI.ChatRole.User, question.Text)])).Text;
        }
    }
}
