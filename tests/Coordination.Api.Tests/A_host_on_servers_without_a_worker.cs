using Coordination.Contracts;
using Coordination.Persistence;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Api.Tests;

[Trait("needs", "servers")]
public sealed class A_host_on_servers_without_a_worker
{
    [Fact]
    public async Task Lists_and_schedules_runs_and_says_that_they_wait_for_one()
    {
        var token = TestContext.Current.CancellationToken;
        var broker = (await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token)).AbsoluteUri;
        var database = await (await TestServers.Postgres(token)).NewInstallationAsync(token);
        var origin = $"http://127.0.0.1:{FreePort.Next()}";
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.WebHost.UseUrls(origin);
        builder.Services.AddCoordination(backbone =>
            backbone.UseRabbitMq(broker).UsePostgres(database).AddRuns(runs => runs.AgentTypes.Add("absent"))
        );
        builder.AddCoordinationApi(api => api.Serve(new AgentContract<Shop.Line, string>("absent")));
        await using var app = builder.Build();
        await app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await app.StartAsync(token);
        var caller = new ApiClient($"{origin}/api/v1/", token: null);

        var first = (await caller.PostAsync("agents/absent/runs", """{ "deadlineMs": 60000 }""")).ShouldHave(202);
        var second = (await caller.PostAsync("agents/absent/runs", "{}")).ShouldHave(202);

        (first["waits/0/reason"], first["waits/0/held"]).ShouldBe(("no-worker", "True"));
        var page = await caller.GetAsync("runs?agent=absent&status=running&limit=1");
        var last = await caller.SendAsync("GET", $"runs?cursor={page["next"]}", null, ("Coordination-Tenant", "default"));
        (page["runs/0/id"], last["runs/0/id"], last["next"]).ShouldBe((second["id"], first["id"], null));
        (await caller.SendAsync("PUT", "agents/absent/schedules/leap", """{ "cron": "0 0 29 2 *" }"""))["zone"].ShouldBe("UTC");
        await app.StopAsync(token);
    }
}
