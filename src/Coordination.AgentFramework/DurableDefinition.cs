using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.AgentFramework;

/// <summary>One call of <c>AddDurableAgent</c>. It builds the agent once without running it, to check its tools and to learn which objects outlive an attempt.</summary>
internal sealed class DurableDefinition(string name, Func<DurableAgentScope, AIAgent> build, DurableAgentOptions options, ObjectWalk walk)
{
    private HashSet<object>? shared;

    public ToolClasses Classes { get; } = new(options);

    public bool Streams { get; } = options.Stream;

    public ObjectWalk Walk => walk;

    /// <summary>The objects of the first build. Those that a later build has too, such as singleton services, are the world outside the step.</summary>
    public IReadOnlySet<object> Shared => shared!;

    public AIAgent Build(DurableAgentScope scope) =>
        build(scope) ?? throw new InvalidOperationException($"The builder of {name} has returned null.");

    /// <summary>Returns why the agent cannot run; null if it can.</summary>
    public async Task<string?> ProblemAsync(IServiceProvider services, ReleaseDefaults defaults)
    {
        if (!defaults.RestoresToolContexts)
        {
            return $"The durable agent {name} needs the defaults 0.7, but has the defaults {defaults.Release}. "
                + "Name them in builder.AddCoordination(defaults: \"0.7\"), or in TestHostOptions.Defaults.";
        }

        if (Volatile.Read(ref shared) is not null)
        {
            return null;
        }

        await using var container = services.CreateAsyncScope();
        var context = new TestAgentContext { Defaults = defaults.Release, Services = container.ServiceProvider };
        var scope = new DurableAgentScope(this, container.ServiceProvider, context);
        var parts = new AgentParts(Build(scope), scope.Objects.Values, walk, shared: new HashSet<object>());
        if (parts.Faults(Classes).Distinct().ToList() is [_, ..] faults)
        {
            return $"The agent {name} cannot be made durable. {string.Join(' ', faults)}";
        }

        Volatile.Write(ref shared, parts.Objects);
        return null;
    }
}
