using System.Text.Json;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>What the application has said about each tool, and what is wrong with it.</summary>
internal sealed class ToolClasses(DurableAgentOptions options)
{
    private readonly List<EffectTool> recorded =
    [
        .. options.Reads.Select(name => new EffectTool(name, EffectClass.Pure) { FailsFast = true }),
        .. options.Effects.Select(tool => tool.Class == EffectClass.Pure ? tool with { FailsFast = true } : tool),
    ];

    private readonly List<string> unrecorded = [.. options.Unrecorded];

    public static IEnumerable<AIFunction> FunctionsOf(ChatOptions? options, FunctionInvokingChatClient? loop) =>
        (options?.Tools ?? []).Concat(loop?.AdditionalTools ?? []).OfType<AIFunction>();

    public static bool IsSubAgent(AIFunction function) =>
        function.UnderlyingMethod?.DeclaringType is { } type && (type.DeclaringType ?? type) == typeof(AIAgentExtensions);

    /// <summary>Whether the builder has wrapped it with the context.</summary>
    public static bool IsWrapped(AIFunction function) =>
        function.GetService<EffectFunction>() is not null || function.GetService<UnrecordedFunction>() is not null;

    /// <summary>Whether it is one of the framework's functions that a replay may run again.</summary>
    public static bool IsOfFramework(AIFunction function) =>
        AgentFrameworkParts.OnlyUsesSession(function) || AgentFrameworkParts.IsHarmless(function);

    public static string Unlisted(IEnumerable<string> names) =>
        $"These tools are in none of Reads, Effects and Unrecorded: {string.Join(", ", names.Select(name => $"'{Text.Bounded(name, 100)}'"))}.";

    /// <summary>Returns null unless the tool is a read or an effect.</summary>
    public EffectTool? EffectOf(string name) => recorded.Find(tool => tool.Name == name);

    public bool IsUnrecorded(string name) => unrecorded.Contains(name);

    /// <param name="all">Every function of the agent; null if more may appear while it runs.</param>
    public IEnumerable<string> FaultsOfLists(List<AIFunction>? all)
    {
        foreach (var listed in recorded.Select(tool => tool.Name).Concat(unrecorded).GroupBy(name => name, StringComparer.Ordinal))
        {
            if (listed.Count() > 1)
            {
                yield return $"The tool '{listed.Key}' is listed more than once.";
            }

            if (all?.Exists(function => function.Name == listed.Key) is false)
            {
                yield return $"No agent has the listed tool '{listed.Key}'.";
            }
        }

        foreach (var fault in recorded.Select(FaultOf).OfType<string>())
        {
            yield return fault;
        }
    }

    public IEnumerable<string> FaultsOf(IReadOnlyCollection<AIFunction> functions)
    {
        var unlisted = functions.Where(function => !IsKnown(function)).Select(function => function.Name).Distinct().ToList();
        return functions.Select(FaultOf).OfType<string>().Concat(unlisted.Count == 0 ? [] : [Unlisted(unlisted)]).Distinct();
    }

    private static string Unscoped(string tool, string parameters) =>
        parameters.Length == 0
            ? $"The tool '{tool}' needs EveryCall = true if each call is an effect of its own, or Once = true for one effect in each run or turn."
            : $"The tool '{tool}' needs a Scope: those of its parameters ({parameters}) that say which effect a call is. "
                + "If each call is an effect of its own, set EveryCall = true.";

    private static string? FaultOf(EffectTool tool)
    {
        try
        {
            return tool.CheckedAsTool() is { Class: EffectClass.Probed } or { VerifiedWithin: not null } or { Tier: not null }
                ? $"The tool '{tool.Name}' needs a probe or a decision. List it in Unrecorded, and call Effect of the scope's Context inside it."
                : null;
        }
        catch (ArgumentException invalid)
        {
            return invalid.Message;
        }
    }

    /// <summary>The framework offers its function for scripts even if no skill has one, so only its call is refused.</summary>
    private bool IsKnown(AIFunction function) =>
        EffectOf(function.Name) is not null
        || IsUnrecorded(function.Name)
        || IsWrapped(function)
        || IsOfFramework(function)
        || AgentFrameworkParts.RunsScripts(function);

    private string? FaultOf(AIFunction function) =>
        EffectOf(function.Name) is not { } tool ? null
        : IsWrapped(function) ? $"The tool '{tool.Name}' is wrapped by the context, so it needs no entry."
        : function.JsonSchema.At("properties") is not { ValueKind: JsonValueKind.Object } parameters ? null
        : tool.Scope.FirstOrDefault(path => !ToolArguments.IsOffered(function, path.Split('.')[0])) is { } unknown
            ? $"The scope of the tool '{tool.Name}' names '{unknown}', which is none of its parameters."
        : tool is { Class: EffectClass.Keyed or EffectClass.Irreversible, IsUnscoped: true } && !ToolLoop.NeedsApproval(function)
            ? Unscoped(tool.Name, string.Join(", ", parameters.EnumerateObject().Select(one => one.Name)))
        : ToolArguments.GuardFault(function, tool) is { } fault ? $"Effect tool '{tool.Name}': {fault}."
        : null;
}
