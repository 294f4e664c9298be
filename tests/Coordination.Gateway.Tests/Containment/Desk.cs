using System.Text.Json;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Containment;

/// <summary>The support desk of one language on the test host, which replays every step. Its model makes whatever calls the customer's text lists.</summary>
public abstract class Desk(string[]? command) : IAsyncLifetime
{
    private ProgramConnection? program;

    internal ScriptedProvider Model { get; } = ScriptedProvider.Start(Obey);

    internal CoordinationTestHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var token = TestContext.Current.CancellationToken;
        if (command is not null)
            program = await ProgramConnection.OpenAsync(new() { Command = command }, token);
        Host = await CoordinationTestHost.StartAsync(
            coordination => AddAgents(coordination.Services),
            new TestHostOptions { Defaults = TestDefaults.Newest, Timeout = TimeSpan.FromSeconds(90) },
            token
        );
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await using var ending = program;
        await using var provider = Model;
        await Host.DisposeAsync();
    }

    private static Reply Obey(ModelRequest request)
    {
        var answers = JsonSerializer.Deserialize<ToolCallItem[][]>(request.UserTexts[0])!;
        return request.AssistantTurns < answers.Length ? Reply.Of(answers[request.AssistantTurns]) : Reply.Text("Done.");
    }

    private void AddAgents(IServiceCollection services)
    {
        if (program is not null)
        {
            var variables = new Dictionary<string, string>
            {
                ["COORDINATION_MODEL_MAIN_URL"] = $"{Model.Endpoint}",
                ["COORDINATION_MODEL_MAIN_KEY"] = "main-key",
            };
            services.AddSingleton(new ModelBackends(variables)).AddRemoteAgents(program);
            return;
        }

        services
            .AddSingleton(Model.Client(Testing.Providers.WireFormat.OpenAIChat))
            .AddAgent<DeskAgent>(DeskAgent.Open)
            .AddAgent<DeskAgent>(
                DeskAgent.Contained,
                agent =>
                {
                    agent.Contained = true;
                    agent.Unguarded.Add("hours");
                }
            );
    }

    public sealed class CSharp() : Desk(null);

    public sealed class Python() : Desk(Sdk.Python("parity/desk.py"));

    public sealed class TypeScript() : Desk(Sdk.TypeScript("parity/desk.ts"));
}
