using Coordination.Operations;
using Coordination.TestHost;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Models;

/// <summary>Starts each program once for a test class, because model clients take seconds to load.</summary>
public sealed class ModelHosts : IAsyncDisposable
{
    private readonly Dictionary<string, ModelHost> hosts = [];

    internal async Task<ModelHost> OfAsync(string[] command, Func<ModelRequest, Reply> script)
    {
        var key = string.Join(' ', command);
        var host = hosts[key] = hosts.GetValueOrDefault(key) ?? await ModelHost.StartAsync(command);
        host.Begin(script);
        return host;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts.Values)
            await host.DisposeAsync();
    }
}

/// <summary>A program on the test host, which replays every step. All its backends lead to one scripted provider.</summary>
internal sealed class ModelHost : IAsyncDisposable
{
    private readonly ScriptedProvider provider;
    private Func<ModelRequest, Reply> script = _ => throw new InvalidOperationException("No test has begun.");
    private ProgramConnection program = null!;
    private int earlierRequests;

    private ModelHost() => provider = ScriptedProvider.Start(request => script(request));

    public CoordinationTestHost Test { get; private set; } = null!;

    /// <summary>What the provider has got in this test.</summary>
    public ModelRequest[] Requests => [.. provider.Requests.Skip(earlierRequests)];

    public Uri Endpoint => provider.Endpoint;

    /// <summary>A server takes the provider's place for the backend <c>main</c>.</summary>
    public static async Task<ModelHost> StartAsync(string[] command, Uri? server = null, int timeoutSeconds = 40)
    {
        var (host, output) = (new ModelHost(), TextWriter.Synchronized(Console.Error));
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        var options = new GatewayOptions { Command = command, Output = output.WriteLine };
        if (Sdk.Frameworks.ContainsValue(command))
            options = McpRequests.WithLockFile(options, await Parity.MailServer.LockFile);
        host.program = await ProgramConnection.OpenAsync(options, limit.Token);
        var variables = new Dictionary<string, string>
        {
            ["COORDINATION_MODEL_MAIN_URL"] = $"{server ?? host.Endpoint}",
            ["COORDINATION_MODEL_MAIN_KEY"] = "main-key",
            ["COORDINATION_MODEL_KEY"] = "of another command",
            ["COORDINATION_MODEL_NARROW_URL"] = $"{host.provider.Endpoint}",
            ["COORDINATION_MODEL_NARROW_KEY"] = "narrow-key",
            ["COORDINATION_MODEL_CHAIN_URL"] = $"{host.provider.Endpoint}",
            ["COORDINATION_MODEL_CHAIN_KEY"] = "chain-key",
            ["COORDINATION_MODEL_CHAIN_FALLBACK"] = "main/second",
            ["COORDINATION_MODEL_OPEN_URL"] = $"{host.Endpoint}",
            ["COORDINATION_MODEL_OPEN_KEY"] = "open-key",
            ["COORDINATION_MODEL_OPEN_ALLOWED_HEADERS"] = "X-Route, OpenAI-Project",
            ["COORDINATION_MODEL_OPEN_ALLOWED_QUERY"] = "region",
            ["COORDINATION_MODEL_AZURE_URL"] = $"{host.Endpoint}openai/deployments/first",
            ["COORDINATION_MODEL_AZURE_KEY"] = "azure-key",
            ["COORDINATION_MODEL_AZURE_KEY_HEADER"] = "api-key",
            ["COORDINATION_MODEL_AZURE_QUERY"] = "api-version=2024-10-21",
            ["COORDINATION_MODEL_GEMINI_URL"] = $"{host.Endpoint}v1beta/openai/",
            ["COORDINATION_MODEL_GEMINI_KEY"] = "gemini-key",
            ["COORDINATION_MODEL_PROXY_URL"] = $"{host.Endpoint}",
            ["COORDINATION_MODEL_PROXY_KEY"] = "proxy-key",
            ["COORDINATION_MODEL_PROXY_HEADERS"] = """{"Proxy-Auth": "Bearer proxy-secret"}""",
            ["COORDINATION_MODEL_PROXY_ALLOWED_HEADERS"] = "X-Route",
            ["COORDINATION_MODEL_HASTY_URL"] = $"{host.Endpoint}",
            ["COORDINATION_MODEL_HASTY_KEY"] = "hasty-key",
            ["COORDINATION_MODEL_HASTY_TIMEOUT"] = "0.2",
        };
        host.Test = await CoordinationTestHost.StartAsync(
            coordination =>
                coordination
                    .Services.AddSingleton(new ModelBackends(variables))
                    .AddModelPrice("first", ModelPrice.FromUsd(input: 10, output: 100))
                    .AddRemoteAgents(host.program),
            new TestHostOptions
            {
                Timeout = TimeSpan.FromSeconds(timeoutSeconds),
                Defaults = RemoteDefaults.NamedBy(host.program)?.Release,
            },
            limit.Token
        );
        return host;
    }

    public void Begin(Func<ModelRequest, Reply> answers) => (script, earlierRequests) = (answers, provider.Requests.Count);

    public async Task<IReadOnlyList<TranscriptEntry>> TranscriptAsync(Guid runId) =>
        TranscriptBuilder.Of(await Test.Services.GetRequiredService<JournalReader>().OfRunAsync(runId, -1, 1_000, default)).Entries;

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Test.DisposeAsync();
        }
        finally
        {
            await program.DisposeAsync();
            await provider.DisposeAsync();
        }
    }
}
