using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>The agents, tools and objects of one build, as far as they exist before the agent runs.</summary>
internal sealed class AgentParts
{
    private readonly AIAgent root;
    private readonly ObjectWalk walk;

    /// <param name="root">What the builder has returned.</param>
    /// <param name="state">The objects that it has passed to <see cref="DurableAgentScope.State"/>.</param>
    /// <param name="walk">Knows the application's types.</param>
    /// <param name="shared">The objects that are older than this build.</param>
    public AgentParts(AIAgent root, IEnumerable<object> state, ObjectWalk walk, IReadOnlySet<object> shared)
    {
        (this.root, this.walk) = (root, walk);
        List<object> found = [.. ObjectWalk.From([root, .. state], IsBuilt, shared)];
        (Objects, Agents) = (new(found, ReferenceEqualityComparer.Instance), [.. found.OfType<AIAgent>()]);
    }

    public HashSet<object> Objects { get; }

    /// <summary>In an order that is the same in every build.</summary>
    public IReadOnlyList<AIAgent> Agents { get; }

    /// <summary>Returns the agent of a function that <c>AsAIFunction</c> has made, and the session to which it is bound.</summary>
    public static IEnumerable<object> BehindSubAgent(AIFunction function)
    {
        // Middleware around the function holds the calling agent.
        return ObjectWalk.From(ObjectWalk.From([function], part => part is AITool).Where(IsClosure), IsClosure);

        static bool IsClosure(object part) => part.GetType().DeclaringType == typeof(AIAgentExtensions);
    }

    public IEnumerable<string> Faults(ToolClasses classes)
    {
        // An agent on another client is fine inside a recorded tool.
        var unrecorded = ObjectWalk.From(
            [root],
            part => IsFrame(part) && !(part is AITool tool && classes.EffectOf(tool.Name) is not null)
        );
        var foreign = unrecorded
            .OfType<ChatClientAgent>()
            .Where(agent => !IsDurable(agent))
            .Select(agent =>
                $"The agent '{agent.Name}' is not built on the client that the builder gets, so its calls would not be recorded."
            );
        var unnamed = ObjectWalk
            .From([root], part => IsFrame(part) && part is not AITool)
            .OfType<ChatClientAgent>()
            .Where(agent => agent != root.GetService<ChatClientAgent>() && string.IsNullOrEmpty(agent.Name))
            .Select(_ => "An agent of the workflow has no name, by which replays and later turns would know it.");
        List<AIFunction> functions =
        [
            .. Agents
                .OfType<ChatClientAgent>()
                .Where(IsDurable)
                .SelectMany(agent =>
                    ToolClasses.FunctionsOf(agent.GetService<ChatOptions>(), agent.GetService<FunctionInvokingChatClient>())
                ),
        ];
        var mayAddTools = Objects.Any(MayAddTools) || functions.Exists(function => classes.IsUnrecorded(function.Name));
        return [.. foreign, .. unnamed, .. classes.FaultsOfLists(mayAddTools ? null : functions), .. classes.FaultsOf(functions)];
    }

    private static bool IsFrame(object part) => part is AIAgent || ObjectWalk.IsOfFramework(part.GetType());

    private bool IsBuilt(object part) => IsFrame(part) || walk.IsOfApplication(part.GetType());

    private bool IsDurable(ChatClientAgent agent) =>
        agent.GetService<DurableChatClient>() is not null
        || ObjectWalk.From([agent.ChatClient], part => part is not AIAgent && IsBuilt(part)).OfType<DurableChatClient>().Any();

    /// <summary>Whether it is a context provider, middleware or an executor, whose code may offer tools or build agents while it runs.</summary>
    private bool MayAddTools(object part) =>
        part is AIContextProvider or ConfigureOptionsChatClient
        || (
            part is AIAgent or DelegatingChatClient
            && (walk.IsOfApplication(part.GetType()) || part.GetType().Name.StartsWith("Anonymous", StringComparison.Ordinal))
        )
        || (
            SdkObjects.At(part.GetType().Name.EndsWith("Binding", StringComparison.Ordinal) ? part : null, "ExecutorType") is Type executor
            && (walk.IsOfApplication(executor) || executor.Name.StartsWith("FunctionExecutor", StringComparison.Ordinal))
        );
}
