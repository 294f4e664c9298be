using System.Net;
using System.Text.Json;
using Coordination.Models.Tests.Replay;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Gateway.Tests;

/// <summary>A program whose gateway is the test's own process. Its steps have no worker, and keep their journals in memory.</summary>
internal sealed class RemoteProgram(Child process, ProgramConnection connection) : IAsyncDisposable
{
    private static readonly WorkerMetrics Metrics = new();

    private readonly ServiceProvider services = new ServiceCollection().BuildServiceProvider();
    private readonly IReadOnlyList<AgentRegistration> agents = RemoteAdapter.AgentsOf(connection);

    public string Output => process.Output;

    /// <param name="command">Starts the program.</param>
    /// <param name="route">Returns the address that the program gets instead of the gateway's.</param>
    public static async Task<RemoteProgram> StartAsync(string[] command, Func<IPEndPoint, EndPoint>? route = null)
    {
        var (token, listening) = ($"{Guid.NewGuid()}", new TaskCompletionSource<IPEndPoint>());
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var opening = ProgramConnection.OpenAsync(new GatewayOptions { Token = token, Listening = listening.SetResult }, limit.Token);
        var address = await listening.Task;
        var process = new Child(
            command,
            (GatewayOptions.AddressVariable, $"{route?.Invoke(address) ?? address}"),
            (GatewayOptions.TokenVariable, token)
        );
        try
        {
            return new RemoteProgram(process, await opening);
        }
        catch (OperationCanceledException late)
        {
            using (process)
                throw new TimeoutException($"The program has not connected.\n{process.Output}", late);
        }
    }

    /// <summary>Returns the settings of one execution of a step.</summary>
    public static SessionSettings Settings(int epoch) =>
        new()
        {
            Command = new ExecuteCommand
            {
                RunId = Guid.Empty,
                StepId = "step",
                Attempt = 1,
                AgentType = "test",
                Input = default,
                TimeoutMs = 0,
            },
            DefaultsOfNewStep = Store.ReleaseDefaults.Newest,
            Policy = ReplayPolicies.For(true),
            Replay = () => new ReplaySettings(),
            AgentType = "test",
            Tenant = "default",
            Definition = "test",
            Epoch = epoch,
            Worker = "test",
            Answers = new Dictionary<string, JsonElement>(),
            Budgets = new UnlimitedRetries(),
            Times = new CallTimes(),
            Metrics = Metrics,
            Time = TimeProvider.System,
            Jitter = Random.Shared.NextDouble,
            Logger = NullLogger.Instance,
        };

    public AgentOptions OptionsOf(string agentType) => agents.Single(agent => agent.Type == agentType).Options;

    /// <summary>Returns the agent's output as JSON, or throws its failure or the signal that suspends it.</summary>
    public Task<string> ExecuteAsync(string agentType, object input, Execution execution) =>
        execution.ExecuteAsync(async () =>
        {
            var adapter = agents.Single(agent => agent.Type == agentType).Adapter;
            var json = JsonSerializer.SerializeToElement(input, JsonSerializerOptions.Web);
            return (await adapter.ExecuteAsync(services, json, execution, execution.Session.Scheduler.Settings.Stop)).GetRawText();
        });

    public async ValueTask DisposeAsync()
    {
        await connection.DisposeAsync();
        await services.DisposeAsync();
        process.Dispose();
    }
}
