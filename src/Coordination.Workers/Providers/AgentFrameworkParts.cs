using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>What the engine must know of Microsoft Agent Framework. It uses reflection, because any agent may run that framework without our package for it.</summary>
internal static class AgentFrameworkParts
{
    private const string Namespace = "Microsoft.Agents.AI";

    private static readonly Lazy<PropertyInfo?> RunContext = new(() =>
        Type.GetType($"{Namespace}.AIAgent, {Namespace}.Abstractions")?.GetProperty("CurrentRunContext")
    );

    /// <summary>Whether it is one of the framework's functions whose only state is the agent's session. A replay must run it to rebuild that state.</summary>
    public static bool OnlyUsesSession(AIFunction function) => ProviderOf(function) is "TodoProvider" or "AgentModeProvider";

    /// <summary>Whether it is one of the framework's functions that search, load text, or run another agent, whose own requests are judged.</summary>
    public static bool IsHarmless(AIFunction function) =>
        (ProviderOf(function), function.Name)
            is
                ("TextSearchProvider" or "ChatHistoryMemoryProvider" or "AIAgentExtensions", _)
                or
                ("AgentSkillsProvider", "load_skill" or "read_skill_resource");

    /// <summary>Whether it runs the scripts of skills. The framework offers it even if no skill has a script, so only its call can be judged.</summary>
    public static bool RunsScripts(AIFunction function) =>
        (ProviderOf(function), function.Name) is ("AgentSkillsProvider", "run_skill_script");

    /// <summary>Returns the state of the running agent's session; null if there is none, or if the framework cannot serialize it.</summary>
    public static JsonElement? CurrentSession(bool withMessages)
    {
        if (Member(Member(RunContext.Value?.GetValue(null), "Session"), "StateBag") is not { } state)
        {
            return null;
        }

        try
        {
            var json = (JsonElement)state.GetType().GetMethod("Serialize", [])!.Invoke(state, null)!;
            if (withMessages)
            {
                return json;
            }

            var members = JsonObject.Create(json)!;
            members.Remove("InMemoryChatHistoryProvider");
            return JsonSerializer.SerializeToElement(members);
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }

    private static object? Member(object? owner, string name) => owner?.GetType().GetProperty(name)?.GetValue(owner);

    /// <summary>Returns the name of the framework's class that has written the function, which may be a lambda in a nested class.</summary>
    private static string? ProviderOf(AIFunction function)
    {
        var type = function.UnderlyingMethod?.DeclaringType;
        while (type?.DeclaringType is { } outer)
        {
            type = outer;
        }

        return type?.Namespace == Namespace ? type.Name : null;
    }
}
