using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Workers;

/// <summary>Applies the choices of <c>builder.AddCoordination()</c> to a program's agents, whether they are added before or after that call.</summary>
internal sealed class WorkerSetup(IServiceCollection services)
{
    private readonly List<AgentRegistration> agents = [];
    private readonly List<ServiceDescriptor> registered = [];
    private bool? strictReplay;
    private ICollection<string>? omittedTypes;

    public static WorkerSetup Of(IServiceCollection services)
    {
        if (services.FirstOrDefault(service => service.ServiceType == typeof(WorkerSetup))?.ImplementationInstance is not WorkerSetup setup)
        {
            setup = new WorkerSetup(services);
            services.AddSingleton(setup);
        }

        return setup;
    }

    public bool HasOmittedAgents => omittedTypes is not null && agents.Count > 0;

    /// <summary>Sets strict replay for every agent whose own options do not.</summary>
    public void UseStrictReplay(bool isStrict)
    {
        strictReplay = isStrict;
        agents.ForEach(Apply);
    }

    /// <summary>Keeps all agents out of the container, and adds their agent types to <paramref name="types"/> instead. Null admits the later ones again.</summary>
    public void OmitAgents(ICollection<string>? types)
    {
        omittedTypes = types;
        if (types is null)
        {
            return;
        }

        agents.ForEach(Apply);
        registered.ForEach(service => services.Remove(service));
        registered.Clear();
    }

    /// <summary>Takes note of an agent, and returns whether this process executes it.</summary>
    public bool Admit(AgentRegistration agent)
    {
        agents.Add(agent);
        agent.Options.DefaultsOfProcess = () => ProgramDefaults.ChosenIn(services);
        Apply(agent);
        return omittedTypes is null;
    }

    /// <summary>Appends services that only the execution of steps needs, so that <see cref="OmitAgents"/> can remove them.</summary>
    public void Register(Action register)
    {
        var first = services.Count;
        register();
        registered.AddRange(services.Skip(first));
    }

    private void Apply(AgentRegistration agent)
    {
        agent.Options.StrictReplayOfProcess = strictReplay;
        if (omittedTypes?.Contains(agent.Type) is false)
        {
            omittedTypes.Add(agent.Type);
        }
    }
}
