using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Marks a step as degraded when one of its tool loops reaches its iteration limit. Function invocation does not report that: it sends the last results
/// to the model without the loop's functions. Observing this request covers the loops of frameworks too, and changes no prompt.
/// </summary>
internal sealed class CutOffLoops(StepFailures failures)
{
    /// <summary>The calls whose results no model has seen yet, by id.</summary>
    private readonly SmallDictionary<string, FunctionInvocationContext> calls = new(StringComparer.Ordinal);

    public void NoteCall(FunctionInvocationContext? call)
    {
        if (call is not null)
        {
            calls[call.CallContent.CallId] = call;
        }
    }

    public void NoteRequest(IList<ChatMessage> prompt, ChatOptions? options)
    {
        if (prompt is not [.., var last])
        {
            return;
        }

        foreach (var result in last.Contents.OfType<FunctionResultContent>())
        {
            if (calls.TryRemove(result.CallId, out var call) && !call.Terminate && HasFunctions(call.Options) && !HasFunctions(options))
            {
                failures.Degraded(
                    "further tool calls",
                    $"the tool loop reached its iteration limit of {call.Iteration + 1} (MaximumIterationsPerRequest), so the model had to answer without tools"
                );
            }
        }
    }

    private static bool HasFunctions(ChatOptions? options) => options?.Tools?.Any(tool => tool is AIFunctionDeclaration) is true;
}
