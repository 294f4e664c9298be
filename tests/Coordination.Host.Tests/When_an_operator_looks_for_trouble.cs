using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests;

/// <summary>No monitor runs, so the commands have only the runs themselves.</summary>
[Trait("needs", "servers"), Trait("req", "OPS-01")]
public sealed class When_an_operator_looks_for_trouble
{
    private const int Reads = 150;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_commands_show_titles_problems_and_every_page_of_a_transcript()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        (await TypeAsync("migrate")).ExitCode.ShouldBe(ExitCode.Ok);
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(broker.ToString()).UsePostgres(database).AddRuns()).AddRunClient();
        builder
            .Services.AddAgent<Clerk>("archivist")
            .AddAgent<Clerk>("changed", agent => agent.StrictReplay = true)
            .AddAgent<Clerk>("failing")
            .AddAgent<Clerk>("payer");
        using var host = builder.Build();
        await host.StartAsync(Cancel);
        var runs = host.Services.GetRequiredService<RunClient>();
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync(Cancel)).Count == 4, MaxWait, "the agents", Cancel);
        var (payment, held, reading) = (await SubmitAsync("payer"), await SubmitAsync("changed"), await SubmitAsync("archivist"));
        await runs.WaitAsync(await SubmitAsync("failing"), MaxWait, Cancel);
        var read = await runs.WaitAsync(reading, MaxWait, Cancel);
        read.Status.ShouldBe("completed", $"{read.Reason}: {read.Detail}");
        foreach (var run in new[] { payment, held })
            await Eventually.Until(
                async () => (await TypeAsync("runs", "show", $"{run}", "--json")).Out.Contains("questionId"),
                MaxWait,
                "a question",
                Cancel
            );
        await host.StopAsync(Cancel);

        foreach (var command in new[] { "runs list", $"runs show {payment}", "effects list" })
            (await TypeAsync(command.Split(' '))).Out.ShouldContain("invoice-payer");
        var agents = (await TypeAsync("agents", "list")).Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        agents[1..5].Select(line => line.Split('\t')[0]).ShouldBe(["changed", "failing", "payer", "archivist"]);
        agents[1].ShouldContain("1 step is held");
        var build = agents[1].Split('\t')[2];
        build.ShouldMatch("[.+][0-9a-f]{12}$");
        (await TypeAsync("runs", "show", $"{held}")).Out.ShouldContain($"The worker runs the build {build}.");
        agents[2].ShouldContain("1 of 1 recent step failed");
        (await TypeAsync("agents", "show", "payer")).Out.ShouldContain("problem: 1 effect is in doubt");

        var first = await TypeAsync("runs", "show", $"{reading}", "--transcript", "--json");
        var next = first.Json.GetProperty("transcriptNext").GetString()!;
        var second = await TypeAsync("runs", "show", $"{reading}", "--after", next, "--json");
        new[] { first, second }.Sum(page => page.Json.GetProperty("transcript")[0].GetProperty("entries").GetArrayLength()).ShouldBe(Reads);
        (first.Error.Contains(next), second.Error).ShouldBe((true, ""));
        (await TypeAsync("runs", "show", $"{reading}", "--after", "one@x")).ExitCode.ShouldBe(ExitCode.Usage);

        Task<Typed> TypeAsync(params string[] words) => Typed.RunAsync([.. words, "--database", database]);
        Task<Guid> SubmitAsync(string agent) =>
            runs.SubmitAsync(Plan.Named(agent).Step("one", agent, new Job(agent)), new() { IdempotencyKey = $"invoice-{agent}" }, Cancel);
    }

    public sealed record Job(string As);

    private sealed class Clerk : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            switch (input.As)
            {
                case "failing":
                    throw new PermanentFailure("It cannot be done.");
                case "changed":
                    // Every execution pays another amount, as after a deployment.
                    await context.Effect("pay", EffectClass.Keyed, new { amount = Guid.NewGuid() }, (_, _) => Task.FromResult(true));
                    await context.SleepAsync(TimeSpan.FromSeconds(2), cancellationToken);
                    break;
                case "payer":
                    await context.Effect(
                        "wire",
                        EffectClass.Irreversible,
                        input,
                        (_, _) => Task.FromException<string>(new TimeoutException())
                    );
                    break;
                default:
                    for (var page = 0; page < Reads; page++)
                        await context.Effect("read", EffectClass.Pure, new { page }, (_, _) => Task.FromResult(new string('x', 60_000)));
                    break;
            }
            return input;
        }
    }
}
