using System.Diagnostics;
using Coordination.Api.Worker;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Api.Tests;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_a_chat_loses_a_process : IDisposable
{
    private const string Text = "I am process hold and done";

    private readonly ChatPage page = new();
    private readonly List<Process> workers = [];

    [Fact]
    public async Task The_page_has_exactly_the_reply_after_a_killed_worker_and_an_error_after_a_shutdown()
    {
        var token = TestContext.Current.CancellationToken;
        var broker = (await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token)).AbsoluteUri;
        var database = await (await TestServers.Postgres(token)).NewInstallationAsync(token);
        var origin = $"http://127.0.0.1:{FreePort.Next()}";
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.WebHost.UseUrls(origin);
        builder.Services.AddCoordination(backbone => backbone.UseRabbitMq(broker).UsePostgres(database).AddRuns());
        builder.AddCoordinationApi(api => api.Serve(Narrator.Contract, agent => agent.Chat = ("/prompt", "/text")));
        await using var app = builder.Build();
        await app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await app.StartAsync(token);
        var first = StartWorker(broker, database, "hangs");
        var runs = app.Services.GetRequiredService<RunClient>();
        await Eventually.Until(
            async () => (await runs.GetAgentTypesAsync(token)).Contains("narrator"),
            ApiApplication.Deadline,
            "the agent",
            token
        );
        await page.DoAsync("load", new { api = $"{origin}/api/v1/agents/narrator/chat", id = "chat" });
        var begun = await page.DoAsync("send", new { text = Text, shows = $"I am {first.Id}" });
        begun.Status.ShouldBe("streaming", begun.Error);

        first.Kill();
        var second = StartWorker(broker, database, "goes on");

        var end = await page.DoAsync("end");
        end.ShouldBeReadyWith($"user: {Text}", $"assistant: I am {second.Id} and done");
        (end.Requests, end.Resets).ShouldBe((2, 1));

        await page.DoAsync("send", new { text = "later sleep", shows = "later" });
        await app.StopAsync(token);

        (await page.DoAsync("end")).Error.ShouldStartWith("The server is shutting down.");
    }

    public void Dispose()
    {
        page.Dispose();
        foreach (var worker in workers)
        {
            worker.Kill();
            worker.Dispose();
        }
    }

    private Process StartWorker(params string[] arguments)
    {
        workers.Add(Process.Start("dotnet", [Path.Combine(AppContext.BaseDirectory, "Coordination.Api.Worker.dll"), .. arguments]));
        return workers[^1];
    }
}
