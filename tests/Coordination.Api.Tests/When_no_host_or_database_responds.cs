using Coordination.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Api.Tests;

[Trait("needs", "servers")]
public sealed class When_no_host_or_database_responds
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_turn_is_its_senders_and_a_run_is_undecided()
    {
        var database = new NpgsqlConnectionStringBuilder(await (await TestServers.Postgres(Token)).NewInstallationAsync(Token));
        await using var proxy = new TcpProxy(database.Host!, database.Port);
        (database.Host, database.Port) = ("127.0.0.1", proxy.Port);
        await using var app = new ClientOnly(database.ConnectionString);
        await app.InitializeAsync();
        var ann = app.As("ann");

        proxy.Cut();
        (await ann.GetAsync($"runs/{Guid.NewGuid()}")).ShouldBeRefused(503, "UNAVAILABLE").Header("Retry-After").ShouldBe("1");
        proxy.Mend();
        await Eventually.Until(
            async () => (await ann.GetAsync($"runs/{Guid.NewGuid()}")).Status == 404,
            ApiApplication.Deadline,
            "the database"
        );

        var starting = ann.PostAsync("agents/greeter/runs", new { input = new { name = "Ann" } }, ("Idempotency-Key", "k"));
        var turn = (await ann.PostAsync("agents/support/conversations/k/turns", A_conversation.Say("1", "a"))).ShouldHave(202);
        (await ann.GetAsync($"runs/{turn["runId"]}")).ShouldHave(200)["agent"].ShouldBe("support");
        (await app.As("bob").PostAsync($"runs/{turn["runId"]}/cancel")).ShouldBeRefused(404, "NOT_FOUND");
        (await ann.PostAsync($"runs/{turn["runId"]}/cancel")).ShouldHave(202);

        app.App.Lifetime.StopApplication();
        (await starting).ShouldBeRefused(503, "UNDECIDED")["idempotencyKey"].ShouldBe("k");
    }

    private sealed class ClientOnly(string database) : ApiApplication
    {
        protected override void ChooseStore(CoordinationOptions coordination) =>
            (coordination.Role, coordination.Database) = (CoordinationRole.Client, database);

        protected override async Task StartAsync(CancellationToken cancellationToken)
        {
            await App.Services.GetRequiredService<Persistence.SchemaMigrator>().MigrateAsync(progress: null, cancellationToken);
            await App.StartAsync(cancellationToken);
        }

        protected override void Configure(WebApplicationBuilder builder)
        {
            AddTokens(builder);
            builder.AddCoordinationApi(api => api.Serve(Shop.Greeter).Serve(Shop.Support, agent => agent.Conversation = true));
        }
    }
}
