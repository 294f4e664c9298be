using System.Diagnostics;
using System.Text.Json;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.RealServer;

/// <summary>The test starts itself again as the first worker, which kills itself after a whole and a streamed call on each route.</summary>
[Trait("needs", "model-server"), Trait("needs", "servers"), Trait("long", "models")]
public sealed class When_a_worker_of_a_real_server_is_killed
{
    private const string Variable = "COORDINATION_MODEL_WORKER";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task The_next_worker_has_the_same_answers_and_pays_nothing_again() =>
        Environment.GetEnvironmentVariable(Variable) is { } json ? WorkAsync(JsonSerializer.Deserialize<Setting>(json)!) : TestAsync();

    private static async Task TestAsync()
    {
        await using var server = await LlamaServer.StartAsync([], Token);
        var setting = new Setting(
            $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}",
            await (await TestServers.Postgres(Token)).NewInstallationAsync(Token),
            server.Endpoint,
            Path.GetTempFileName()
        );
        var test = typeof(When_a_worker_of_a_real_server_is_killed);
        using var first = Process.Start(
            new ProcessStartInfo("dotnet", [test.Assembly.Location, "-class", test.FullName!])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                Environment = { [Variable] = JsonSerializer.Serialize(setting) },
            }
        )!;
        var log = await first.StandardOutput.ReadToEndAsync(Token);
        await first.WaitForExitAsync(Token);
        first.ExitCode.ShouldBe(128 + 9, log);
        var (run, answers) = JsonSerializer.Deserialize<Progress>(await File.ReadAllTextAsync(setting.ProgressFile!, Token))!;
        File.Delete(setting.ProgressFile!);
        var bill = await Route.BillMicroUsdAsync(server);

        await using var next = await StartAsync(setting with { ProgressFile = null });

        (await next.OutputAsync(run)).ShouldBe(answers);
        (await Route.BillMicroUsdAsync(server)).ShouldBe(bill);
        var cost = (await next.EndAsync(run)).Cost.Own;
        (cost.MicroUsd, cost.Calls, cost.UnknownCalls).ShouldBe((bill, 6, 0));
    }

    private static async Task WorkAsync(Setting setting)
    {
        await using var host = await StartAsync(setting);
        await host.OutputAsync(
            await host.Runs.SubmitAsync(Plan.Named("test").Step("step", "asker", new Job("ask")), cancellationToken: Token)
        );
    }

    private static Task<Embedded> StartAsync(Setting setting) =>
        Embedded.StartAsync(
            services =>
            {
                services.AddSingleton(setting).AddAgent<Asker>("asker");
                services.ConfigureWorkers(workers => workers.LeaseTtl = TimeSpan.FromSeconds(5));
            },
            servers: c => c.UseRabbitMq(setting.Broker).UsePostgres(setting.Database)
        );

    /// <summary>A worker that has a file for its progress writes it, and then kills itself.</summary>
    private sealed record Setting(string Broker, string Database, Uri Endpoint, string? ProgressFile);

    private sealed record Progress(Guid Run, string Answers);

    private sealed class Asker(Setting setting) : IAgent<Job, Done>
    {
        public async Task<Done> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            var answers = "";
            foreach (var format in ScriptedProvider.Formats)
            {
                using var route = new Route(setting.Endpoint, format);
                var client = context.Model(route.Client, Route.Price);
                foreach (var isStreamed in Sdks.WholeAndStreamed)
                    answers += $"{await client.AskAsync([new(ChatRole.User, $"{format} {isStreamed}")], isStreamed)}\n";
            }

            if (setting.ProgressFile is { } file)
            {
                await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new Progress(context.RunId, answers)), cancellationToken);
                using var self = Process.GetCurrentProcess();
                self.Kill();
            }

            return new(answers);
        }
    }
}
