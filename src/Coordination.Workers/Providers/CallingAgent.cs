using System.Reflection;

namespace Coordination.Workers;

/// <summary>The framework's agent whose code is running, among the several that one step may have.</summary>
internal static class CallingAgent
{
    private static readonly AsyncLocal<string?> Named = new();

    private static readonly PropertyInfo? RunContext = Type.GetType(
            "Microsoft.Agents.AI.AIAgent, Microsoft.Agents.AI.Abstractions",
            throwOnError: false
        )
        ?.GetProperty("CurrentRunContext", BindingFlags.Public | BindingFlags.Static);

    /// <summary>The name that people see beside the calls of the current async flow. Unless one is set, it is that of Agent Framework's running agent.</summary>
    public static string? Name
    {
        get => Bounded(Named.Value) ?? OfAgentFramework;
        set => Named.Value = value;
    }

    private static string? OfAgentFramework => Bounded(SdkObjects.TextAt(RunContext?.GetValue(null), "Agent", "Name"));

    /// <summary>
    /// Returns what the history records as the addressee of a model call. The agents of a concurrent Agent Framework workflow can send equal prompts to one
    /// model, from threads that a replay cannot tell apart. Their names give each its own answer back.
    /// </summary>
    public static string? Qualify(string? model) => OfAgentFramework is { } agent ? $"{model} for {agent}" : model;

    private static string? Bounded(string? name) => name is { Length: > 0 } ? Text.Bounded(name, 100) : null;
}
