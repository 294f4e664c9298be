using System.Reflection;

namespace Coordination.Workers;

/// <summary>
/// The agents of a concurrent Agent Framework workflow can send equal prompts to one model, from threads that a replay cannot tell apart. Their names give each
/// its own answer back.
/// </summary>
internal static class CallingAgent
{
    private static readonly PropertyInfo? RunContext = Type.GetType(
            "Microsoft.Agents.AI.AIAgent, Microsoft.Agents.AI.Abstractions",
            throwOnError: false
        )
        ?.GetProperty("CurrentRunContext", BindingFlags.Public | BindingFlags.Static);

    /// <summary>Returns what the history records as the addressee of a model call.</summary>
    public static string? Qualify(string? model) =>
        SdkObjects.TextAt(RunContext?.GetValue(null), "Agent", "Name") is { Length: > 0 } agent
            ? $"{model} for {Text.Bounded(agent, 100)}"
            : model;
}
