using Coordination.AgentFramework;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds agents of Microsoft Agent Framework.</summary>
public static class AIAgentServiceCollectionExtensions
{
    /// <summary>Lets this process carry out steps of an agent type with an agent that <typeparamref name="TFactory"/> makes.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="agentType">1 to 64 of <c>a-z 0-9 -</c>; names the queue <c>agent-&lt;type&gt;</c>.</param>
    /// <param name="configure">Changes the defaults.</param>
    public static IServiceCollection AddAIAgent<TFactory>(
        this IServiceCollection services,
        string agentType,
        Action<AgentOptions>? configure = null
    )
        where TFactory : class, IAIAgentFactory
    {
        services.TryAddScoped<TFactory>();
        return AgentAdapter.HasCleanUp(typeof(TFactory), typeof(AIAgentRequest))
            ? services.AddAgent<AIAgentStepWithCleanUp<TFactory>>(agentType, configure)
            : services.AddAgent<AIAgentStep<TFactory>>(agentType, configure);
    }

#pragma warning disable RS0026 // The overloads differ in their third parameter, which is required.
    /// <summary>
    /// Makes an application's agent or workflow durable. It serves single runs and conversations, and needs the defaults 0.7. The program does not start
    /// while one of the agent's tools is missing from the options.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="name">The agent type, or a contract such as <c>airline.v2</c>.</param>
    /// <param name="model">The provider's client, without function invocation.</param>
    /// <param name="build">Builds the agent on the client that it gets. It is called at the start and for every attempt. Return a workflow with <c>AsAIAgent()</c>.</param>
    /// <param name="configure">Says which tools read and which act.</param>
    /// <exception cref="ArgumentException">The name or an option is not valid, or the contract was added before.</exception>
    public static IServiceCollection AddDurableAgent(
        this IServiceCollection services,
        string name,
        IChatClient model,
        Func<IChatClient, AIAgent> build,
        Action<DurableAgentOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(model);
        ArgumentNullException.ThrowIfNull(build);
        return services.AddDurableAgent(name, scope => build(scope.Model(model)), build, configure);
    }

    /// <summary>Makes an agent or workflow durable that needs services, several models, or state outside its session.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="name">The agent type, or a contract such as <c>airline.v2</c>.</param>
    /// <param name="build">Builds the agent on <see cref="DurableAgentScope.Model"/>. It is called at the start and for every attempt.</param>
    /// <param name="configure">Says which tools read and which act.</param>
    /// <exception cref="ArgumentException">The name or an option is not valid, or the contract was added before.</exception>
    public static IServiceCollection AddDurableAgent(
        this IServiceCollection services,
        string name,
        Func<DurableAgentScope, AIAgent> build,
        Action<DurableAgentOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(build);
        return services.AddDurableAgent(name, build, build, configure);
    }
#pragma warning restore RS0026

    private static IServiceCollection AddDurableAgent(
        this IServiceCollection services,
        string name,
        Func<DurableAgentScope, AIAgent> build,
        Delegate ofApplication,
        Action<DurableAgentOptions>? configure
    )
    {
        var contract = DurableAgent.Contract(name);
        var options = new DurableAgentOptions(contract.Name);
        configure?.Invoke(options);
        if (options.Agent.Contract != contract.Name)
        {
            throw new ArgumentException(
                $"The agent is registered as {contract.Name}, so its options cannot name another contract.",
                nameof(configure)
            );
        }

        var definition = new DurableDefinition(contract.Name, build, options, new ObjectWalk(ofApplication.Method.Module.Assembly));
        var registration = new AgentRegistration(contract.AgentType, options.Agent, typeof(DurableStep), new DurableAdapter(definition));
        services.Add<DurableStep>(registration);
        var setup = WorkerSetup.Of(services);
        if (!setup.HasOmittedAgents)
        {
            setup.Register(() => services.AddSingleton<IHostedService>(provider => new DurableStartCheck(definition, provider)));
        }

        return services;
    }
}
