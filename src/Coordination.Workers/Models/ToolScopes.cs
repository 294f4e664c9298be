using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Decides what tells a model's calls of a tool apart if its declaration does not say so. Other arguments may be other work, or the same work in other words:
/// 1. for an idempotent tool that makes no difference, so all its arguments count;
/// 2. a person who approves every call decides it each time;
/// 3. any other tool with parameters fails the step before a model is offered it.
/// Under older defaults a step has one effect of such a tool.
/// </summary>
internal static class ToolScopes
{
    public static bool IsKeyedByArguments(EffectSession session, EffectTool tool) =>
        session.Defaults.RequiresToolScopes && tool is { Class: EffectClass.Idempotent, IsUnscoped: true };

    /// <summary>Checks the tools of a request of a .NET agent.</summary>
    public static void CheckOffer(EffectSession session, IEnumerable<AIFunction> functions) =>
        Refuse(
            session,
            functions
                .Where(function =>
                    KernelFunctions.Find<EffectFunction>(function) is { LacksScope: true }
                    && HasParameters(function.JsonSchema)
                    && !ToolLoop.NeedsApproval(function)
                )
                .Select(function => function.Name),
            "Name the arguments that identify its effect in the Scope of its EffectTool. If one effect per step is right, set Once = true."
        );

    /// <summary>Ends the step if a model is about to be offered one of these tools.</summary>
    /// <param name="session">The attempt's effects.</param>
    /// <param name="unscoped">The offered tools under rule 3.</param>
    /// <param name="remedy">How the agent's language declares a scope.</param>
    public static void Refuse(EffectSession session, IEnumerable<string> unscoped, string remedy)
    {
        if (session.Defaults.RequiresToolScopes && unscoped.FirstOrDefault() is { } name)
        {
            // Raised, because a framework may catch the exception and ask another model.
            throw session.Suspension.Raise(
                new PermanentFailure(
                    $"The model's tool '{Text.Bounded(name, 100)}' needs a scope, because a call with other arguments may be a new effect or a reworded repeat. {remedy}"
                )
            );
        }
    }

    public static bool HasParameters(JsonElement schema) => schema.At("properties").AsMembers().Any();
}
