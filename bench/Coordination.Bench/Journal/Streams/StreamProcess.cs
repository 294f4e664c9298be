using System.Diagnostics;
using System.Text.Json;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Bench.Journal;

/// <summary>A process of the streaming benchmark: provider, host, worker or web application.</summary>
internal sealed class StreamProcess(Process process, string url) : IAsyncDisposable
{
    public const string Switch = "--streams-process";

    public string Url => url;

    public static async Task<StreamProcess> StartAsync(string role, Uri broker, string database, string provider = "")
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, [Switch, role])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment =
            {
                ["STREAMS_BROKER"] = broker.ToString(),
                ["STREAMS_DATABASE"] = database,
                ["STREAMS_PROVIDER"] = provider,
            },
        };
        var process = Process.Start(start)!;
        var url = await process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return new StreamProcess(process, url ?? throw new InvalidOperationException($"The {role} did not start."));
    }

    /// <summary>Prints its address, and runs until its standard input is closed.</summary>
    public static async Task ServeAsync(string role)
    {
        static string Setting(string name) => Environment.GetEnvironmentVariable($"STREAMS_{name}")!;
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Logging.ClearProviders()
            .AddConsole(log => log.LogToStandardErrorThreshold = LogLevel.Trace)
            .SetMinimumLevel(LogLevel.Error);
        switch (role)
        {
            case "host":
                builder.Services.AddCoordination(c => c.UseRabbitMq(Setting("BROKER")).UsePostgres(Setting("DATABASE")).AddRuns());
                break;
            case "worker":
                builder.Services.AddCoordination(c => c.UseRabbitMq(Setting("BROKER")).UsePostgres(Setting("DATABASE")));
                builder.Services.AddSingleton(PacedProvider.Client(Setting("PROVIDER")));
                builder.Services.AddAgent<Writer>("writer", agent => agent.Concurrency = StreamLatency.Streams);
                break;
            case "web":
                builder.Services.AddCoordinationClient(Setting("DATABASE"));
                break;
        }

        await using var app = builder.Build();
        if (role == "provider")
            app.MapPost("/chat/completions", new PacedProvider().AnswerAsync);
        if (role == "web")
            app.MapRunFeed("/runs/{runId}/events").AllowAnonymous();
        await app.StartAsync();
        Console.WriteLine(app.Urls.First());
        await Console.In.ReadToEndAsync();
        await app.StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private sealed record Written;

    private sealed class Writer(IChatClient model) : IAgent<StreamRound, Written>
    {
        public async Task<Written> ExecuteAsync(StreamRound input, AgentContext context, CancellationToken cancellationToken)
        {
            var prompt = JsonSerializer.Serialize(input);
            await foreach (var part in context.Model(model).GetStreamingResponseAsync(prompt, cancellationToken: cancellationToken))
                context.Publish(part.Text);
            return new Written();
        }
    }
}
