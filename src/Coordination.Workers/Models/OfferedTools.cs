using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Judges the tools of a request before the model is called. Function invocation runs whatever the model chooses, so a function that the journal does not
/// record would act again in every replay. The gateway applies the same rule to the requests of Python and TypeScript.
/// </summary>
internal static class OfferedTools
{
    private const string Remedy =
        "Wrap it with context.Tool or context.ReadTool, or use context.ToolLoop. "
        + "If it only calls the context or changes the step's memory, wrap it with context.UnrecordedTool.";

    private const string InvokesInside =
        "The client that was passed to context.Model or context.Ask invokes functions, so its tools run inside one model call, and a retry of that call "
        + "runs them again. Pass the provider's client without UseFunctionInvocation to context.ToolLoop, or add function invocation above context.Model.";

    /// <summary>Refuses each of these functions that the agent has not declared pure.</summary>
    /// <param name="session">The attempt's effects.</param>
    /// <param name="unwrapped">The offered functions that would run outside the journal.</param>
    /// <param name="remedy">How the agent's language wraps a function.</param>
    public static void RequirePure(EffectSession session, IEnumerable<string> unwrapped, string remedy)
    {
        foreach (var name in unwrapped.Where(name => !session.Settings.IsPureTool(name)))
        {
            Refuse(
                session,
                $"The model's tool '{Text.Bounded(name, 100)}' would run outside the journal, and again in every replay. {remedy}"
            );
        }
    }

    /// <summary>Checks a request of a .NET agent to the provider's client.</summary>
    public static void CheckRequest(EffectSession session, IChatClient model, ChatOptions? options)
    {
        var functions = (options?.Tools ?? []).OfType<AIFunction>().ToList();
        ToolScopes.CheckOffer(session, functions);
        if (LoopInside(model) is { } loop && functions.Count + (loop.AdditionalTools?.Count ?? 0) > 0)
        {
            Refuse(session, InvokesInside);
        }
        else if (!LoopedModel.IsCalling)
        {
            if (functions.Find(KernelFunctions.HidesApproval) is { } hidden)
            {
                Refuse(
                    session,
                    $"Semantic Kernel's loop would call the tool '{Text.Bounded(hidden.Name, 100)}' without asking, because it does not know "
                        + "ApprovalRequiredAIFunction. Pass a ToolApproval to context.Tool instead."
                );
            }

            RequirePure(
                session,
                functions
                    .Where(function => !MayRun(function) && !AgentFrameworkParts.RunsScripts(function))
                    .Select(function => function.Name),
                Remedy
            );
        }
    }

    /// <summary>Checks what a request does not show: tools that middleware inside the client has added, and the call of a skill's script.</summary>
    public static void CheckAnswer(EffectSession session, IChatClient model, ChatOptions? options, ChatResponse response)
    {
        if (!LoopedModel.IsCalling)
        {
            var called = response.Messages.SelectMany(message => message.Contents).OfType<FunctionCallContent>().Select(call => call.Name);
            var scripts = (options?.Tools ?? []).OfType<AIFunction>().Where(one => AgentFrameworkParts.RunsScripts(one) && !MayRun(one));
            RequirePure(session, scripts.Select(function => function.Name).Intersect(called), "Build the agent on context.ToolLoop.");
        }

        if (LoopInside(model) is not null && response.Messages.Any(message => message.Role == ChatRole.Tool))
        {
            Refuse(session, InvokesInside);
        }
    }

    /// <summary>Ends the step, or under older defaults marks its run.</summary>
    public static void Refuse(EffectSession session, string problem)
    {
        if (session.Defaults.JudgesOfferedTools)
        {
            // Raised, because a framework may catch the exception and ask another model.
            throw session.Suspension.Raise(new PermanentFailure(problem));
        }

        session.Warn(problem);
    }

    private static bool MayRun(AIFunction function) =>
        KernelFunctions.Find<EffectFunction>(function) is not null
        || KernelFunctions.Find<UnrecordedFunction>(function) is not null
        || AgentFrameworkParts.OnlyUsesSession(function)
        || AgentFrameworkParts.IsHarmless(function);

    /// <summary>A loop over another journaled model is safe: that model records each iteration, and judges its tools.</summary>
    private static FunctionInvokingChatClient? LoopInside(IChatClient model) =>
        model.GetService<JournaledChatClient>() is null ? model.GetService<FunctionInvokingChatClient>() : null;
}
