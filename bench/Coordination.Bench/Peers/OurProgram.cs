using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;
using MassTransit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Bench.Peers;

/// <summary>What a process of ours does.</summary>
internal enum Part
{
    /// <summary>It hosts runs and their agent.</summary>
    All,

    /// <summary>It hosts runs.</summary>
    Host,

    /// <summary>The same, and it takes messages of teams only.</summary>
    HostOfTeams,

    /// <summary>It has the agent.</summary>
    Agent,
}

/// <summary>A web application that hosts runs and the agent whose five steps they take, or one of the two.</summary>
internal static class OurProgram
{
    public const string Argument = "--ours";
    public const string AgentType = "rows";
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    public static async Task<int> RunAsync(CancellationToken ct)
    {
        var (port, broker, database) = (Get("PEER_PORT"), Get("PEER_BROKER"), Get("PEER_DATABASE"));
        var part = Enum.Parse<Part>(Get("PEER_PART"));
        var work = Enum.Parse<AgentWork>(Get("PEER_WORK"));
        int? concurrency = int.TryParse(Environment.GetEnvironmentVariable("PEER_CONCURRENCY"), out var given) ? given : null;
        var builder = WebApplication.CreateSlimBuilder();
        builder
            .Logging.ClearProviders()
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .SetMinimumLevel(LogLevel.Warning);
        builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
        builder.Services.AddCoordinationDefaults("0.7");
        builder.Services.AddCoordination(c =>
        {
            c.UseRabbitMq(broker).UsePostgres(database).Guard(guard => guard.OnlyTeams = part == Part.HostOfTeams);
            if (part == Part.Agent)
                return;
            c.AddRuns(runs =>
            {
                runs.Concurrency = concurrency ?? runs.Concurrency;
                // Apart, the first plans may be here before the agent has announced itself.
                runs.AgentTypes.Add(AgentType);
            });
        });
        builder.Services.AddRunClient();
        builder.Services.AddSingleton(new Rows(Get("PEER_ROWS")));
        void Add<T>()
            where T : class, IAgent<StepText, StepText> =>
            builder.Services.AddAgent<T>(AgentType, agent => agent.Concurrency = concurrency ?? agent.Concurrency);
        Action add = work switch
        {
            AgentWork.Effect => Add<EffectAgent>,
            AgentWork.FiveEffects => Add<FiveEffectsAgent>,
            AgentWork.Model => Add<ModelAgent>,
            AgentWork.SlowModel => Add<SlowModelAgent>,
            _ => Add<RowAgent>,
        };
        if (part is Part.All or Part.Agent)
            add();
        if (work == AgentWork.SlowModel && part == Part.Agent)
            builder.Services.AddBackend(SlowModelAgent.Backend, backend => backend.MaxConcurrency = 2 * SlowModels.InFlight);
        await using var app = builder.Build();
        app.MapPost(
            "/run",
            async (HttpContext http, RunClient runs) =>
            {
                var (key, text) = (await http.Request.ReadFromJsonAsync<Work>(http.RequestAborted))!;
                var plan =
                    work == AgentWork.FiveEffects
                        ? Plan.Named("peers").Step("all", AgentType, new StepText(text)).Build()
                        : FiveStepsInARow(text, hasBudget: work == AgentWork.SlowModel);
                var run = await runs.SubmitAsync(plan, new SubmitOptions { RunId = key }, http.RequestAborted);
                var end = await runs.WaitAsync(run, MaxWait, http.RequestAborted);
                http.Response.StatusCode = end.Status == "completed" ? 200 : 500;
                await http.Response.WriteAsJsonAsync(new { key }, http.RequestAborted);
            }
        );
        // Apart, neither may make tables.
        if (part == Part.All)
            await app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: ct);
        await app.StartAsync(ct);
        await app.Services.GetRequiredService<OwnBus>().Instance.BusControl.WaitForHealthStatus(BusHealthStatus.Healthy, ct);
        if (Environment.GetEnvironmentVariable("PEER_BATCHES") == bool.FalseString)
            app.Services.GetRequiredService<OwnBus>().Instance.BusControl.ConnectEndpointConfigurationObserver(new IdleObserver());
        await Console.Out.WriteLineAsync("ready", CancellationToken.None);
        await Task.Delay(Timeout.Infinite, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await app.StopAsync(CancellationToken.None);
        return 0;
    }

    public static RunPlan FiveStepsInARow(string text, bool hasBudget = false)
    {
        var builder = hasBudget ? Plan.Named("peers").Budget(usd: 5) : Plan.Named("peers");
        for (var step = 1; step <= Rows.Steps; step++)
            builder.Step($"s{step}", AgentType, new StepText(text), after: step == 1 ? [] : [$"s{step - 1}"]);
        return builder.Build();
    }

    private static string Get(string name) =>
        Environment.GetEnvironmentVariable(name) ?? throw new InvalidOperationException($"{name} is not set.");

    /// <summary>Any observer turns the batch loop off, and this kind costs a message nothing.</summary>
    private sealed class IdleObserver : IEndpointConfigurationObserver
    {
        public void EndpointConfigured<T>(T configurator)
            where T : IReceiveEndpointConfigurator { }
    }
}

internal sealed record Work(Guid Key, string Text);

internal sealed record StepText(string Text);
