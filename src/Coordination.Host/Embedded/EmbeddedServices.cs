using Coordination.Api;
using Coordination.Gateway;
using Coordination.Host.Settings;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Coordination.Workers;

namespace Coordination.Host.Serving;

/// <summary>A host and a program's worker on one SQLite file, as <c>serve</c> and <c>dev</c> have them.</summary>
internal static class EmbeddedServices
{
    /// <exception cref="GatewayException">The program's <c>hello</c> is invalid.</exception>
    public static void AddEmbedded(
        this IServiceCollection services,
        HostSettings settings,
        ProgramConnection program,
        Action<RunsOptions>? runs = null,
        Action<ConsensusOptions>? consensus = null
    )
    {
        var configuration = settings.Configuration;
        services.UseDefaultsOf(program, settings.Defaults);
        services.AddCoordination(coordination =>
            coordination
                .Isolate(enabled: false)
                .UseInMemory()
                .UseSqlite(settings.DatabaseFile!)
                .Guard(guard => configuration.GetSection(SettingNames.Guard).Bind(guard))
                .AddRuns(options =>
                {
                    configuration.GetSection(SettingNames.Runs).Bind(options);
                    runs?.Invoke(options);
                })
                .AddConsensus(options => consensus?.Invoke(options))
        );
        services.Configure<WorkerOptions>(configuration.GetSection(SettingNames.Worker));
        ProgramSupervisor.AddTo(services, program, settings.Gateway);
    }

    /// <summary>Returns when the registry has the program's present schemas, with which the API checks inputs.</summary>
    public static async Task StartAsync(IHost host)
    {
        await host.ValidateOptionsAsync(CancellationToken.None);
        await host.StartAsync(CancellationToken.None);
        await host.Services.GetRequiredService<Announcer>().AnnounceAsync(mandatory: true, CancellationToken.None);
    }

    /// <summary>Adds an entry with this role for each agent type that the tools file does not list.</summary>
    public static void AddEntries(this CoordinationApiOptions api, ProgramConnection program, string role)
    {
        var listed = api.Read().Tools.Select(tool => tool.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var agent in NewestAgents(program).Where(agent => !listed.Contains(agent.Type)))
        {
            var entry = new
            {
                name = agent.Type,
                description = string.IsNullOrWhiteSpace(agent.Options.Purpose) ? agent.Contract : agent.Options.Purpose,
                agentType = agent.Type,
                contract = agent.Contract,
                role,
                states = (string[])["*"],
            };
            api.Entries.Add(ToolJson.Of(entry));
        }
    }

    /// <summary>Returns the highest version of each agent type that executes steps.</summary>
    public static IEnumerable<AgentRegistration> NewestAgents(ProgramConnection program) =>
        RemoteAdapter
            .AgentsOf(program)
            .Where(agent => !agent.Votes)
            .GroupBy(agent => agent.Type, StringComparer.Ordinal)
            .Select(versions =>
                versions.OrderBy(agent => agent.Contract.Length).ThenBy(agent => agent.Contract, StringComparer.Ordinal).Last()
            );
}
