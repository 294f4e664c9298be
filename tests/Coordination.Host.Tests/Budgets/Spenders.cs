using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Budgets;

/// <summary>A host with the agent types <c>writer</c> and <c>editor</c>. A call of the model <c>paid</c> costs $1, at an imported price.</summary>
public sealed class Spenders : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private IHost host = null!;

    public string Database { get; private set; } = "";

    public string Broker { get; private set; } = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private RunClient Runs => host.Services.GetRequiredService<RunClient>();

    public async ValueTask InitializeAsync()
    {
        Database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        Broker = (await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)).ToString();
        await DoAsync("migrate");
        await ImportAsync("paid");
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(Broker).UsePostgres(Database).AddRuns());
        builder.Services.AddRunClient();
        builder.Services.AddAgent<Spender>("writer").AddAgent<Spender>("editor");
        host = builder.Build();
        await host.StartAsync(Cancel);
        await Eventually.Until(async () => (await Runs.GetAgentTypesAsync(Cancel)).Count == 2, MaxWait, "the agent types", Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }

    internal Task<Typed> TypeAsync(string line, string input = "") =>
        Typed.RunAsync([], [.. line.Split(' '), "--database", Database], input, cancellationToken: Cancel);

    /// <summary>Types a command that must succeed.</summary>
    internal async Task<Typed> DoAsync(string line, string input = "")
    {
        var typed = await TypeAsync(line, input);
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        return typed;
    }

    /// <summary>Repeats a command until it prints this text.</summary>
    public async Task<string> UntilAsync(string line, string text)
    {
        var printed = "";
        await Eventually.Until(
            async () => (printed = (await DoAsync(line)).Out).Contains(text),
            MaxWait,
            $"`{line}` to print {text}",
            Cancel
        );
        return printed;
    }

    public Task ImportAsync(string model) =>
        DoAsync("prices import -", $$"""{ "{{model}}": { "input_cost_per_token": 1e-06, "output_cost_per_token": 0.00999 } }""");

    public async Task<string> EndAsync(Guid run) => (await Runs.WaitAsync(run, MaxWait, Cancel)).Status;

    public sealed record Job(int Calls, string Model = "paid", int ChildCalls = 0);

    private sealed class Spender : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            using var model = new Model();
            for (var call = 0; call < job.Calls; call++)
                await context.Ask(
                    model,
                    [new(ChatRole.User, $"Question {call}")],
                    new ChatOptions { ModelId = job.Model, MaxOutputTokens = 100 }
                );
            if (job.ChildCalls > 0)
                await context.CallAsync("part", Plan.Named("part").Step("one", "writer", new Job(job.ChildCalls)), cancellationToken);
            return job;
        }
    }

    internal sealed class Model : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                new ChatResponse(new ChatMessage(ChatRole.Assistant, "Yes."))
                {
                    Usage = new() { InputTokenCount = 1_000, OutputTokenCount = 100 },
                }
            );

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
