using System.Collections;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Keeps a contained agent's model from tools that have no guard, no approval and no exemption. A provider's own tools and a framework's plain
/// functions never pass the journal, so the step fails before it offers one.
/// </summary>
internal static class ToolContainment
{
    /// <summary>Returns why the agent may not use a tool that has neither a guard nor an approval; null if it may.</summary>
    public static string? Refusal(EffectSession session, string tool) =>
        session.Settings.UnguardedTools?.Contains(tool, StringComparer.Ordinal) is false
            ? $"The agent is contained, and its tool '{Text.Bounded(tool, 100)}' has no guard and no approval. "
                + "Add one of them, or add its name to the agent's list of unguarded tools."
            : null;

    /// <summary>Ends the step unless each of these tools is exempt.</summary>
    public static void RequireExempt(EffectSession session, IEnumerable<string> offered)
    {
        if (offered.Select(tool => Refusal(session, tool)).OfType<string>().FirstOrDefault() is { } refusal)
        {
            // Raised, because a framework may catch the exception and ask another model.
            throw session.Suspension.Raise(new PermanentFailure(refusal, ReasonCode.AdmissionDenied));
        }
    }

    /// <summary>Checks the tools of a request. The gateway checks a request that it forwards, because only it knows the program's declarations.</summary>
    public static void CheckOffer(EffectSession session, IChatClient model, ChatOptions? options)
    {
        if (session.Settings.UnguardedTools is not null && options is not null && model.GetService<ForwardedCall>() is null)
        {
            var undeclared = (options.Tools ?? []).Where(tool => !IsDeclared(tool)).Select(tool => tool.Name);
            RequireExempt(session, undeclared.Concat(RawToolsOf(options.RawRepresentationFactory?.Invoke(model))));
        }
    }

    public static bool IsDeclared(AITool tool) =>
        KernelFunctions.Find<EffectFunction>(tool)?.IsDeclared is true || ToolLoop.NeedsApproval(tool);

    /// <summary>Returns the members of a provider's own options that add tools, as the SDKs of OpenAI and Anthropic name them.</summary>
    private static IEnumerable<string> RawToolsOf(object? raw) =>
        from name in (string[])["Tools", "McpServers", "WebSearchOptions"]
        where raw?.GetType().GetProperty(name)?.GetValue(raw) is { } value && (value is not IEnumerable items || items.Cast<object>().Any())
        select name;
}
