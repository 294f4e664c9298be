using System.Collections;
using System.Reflection;
using System.Runtime.ExceptionServices;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// What one run of an agent has produced. The framework reports failures in its response, and this type throws them. It knows the events of workflows by name,
/// because this package does not reference theirs.
/// </summary>
/// <param name="Text">The answer.</param>
/// <param name="Requests">The tool calls that wait for approval.</param>
internal sealed record AgentRunOutput(string Text, List<ToolApprovalRequestContent> Requests)
{
    /// <summary>The other requests at which a workflow waits.</summary>
    public List<WorkflowRequest> Inputs { get; private init; } = [];

    public static bool IsWorkflow(AgentSession session) => session.GetType().Name == "WorkflowSession";

    public static AgentRunOutput Of(AgentResponse response)
    {
        var contents = response.Messages.SelectMany(message => message.Contents).ToList();
        var isRefused = response.FinishReason == ChatFinishReason.ContentFilter || contents.Exists(content => content is ErrorContent);
        return isRefused && !contents.Exists(ProviderAnswer.IsSubstantial)
            ? throw NoAnswer()
            : new(response.Text, [.. contents.OfType<ToolApprovalRequestContent>()]);
    }

    /// <param name="updates">The workflow's stream.</param>
    /// <param name="earlier">How many of the updates precede the last approval. Only their text counts.</param>
    /// <param name="prefersOutputs">Whether the workflow's outputs replace the text of its agents, as they do in the framework's whole response.</param>
    /// <param name="isLegacy">Whether release 0.3 or older began the step, and has therefore answered every request.</param>
    public static AgentRunOutput OfWorkflow(List<AgentResponseUpdate> updates, int earlier, bool prefersOutputs, bool isLegacy)
    {
        // An agent's request appears as its output, and again as the workflow's own. The workflow takes an answer to the first for a new input.
        var own = updates[earlier..].FindAll(update => EventOf(update) == "RequestInfoEvent");
        // A workflow's output may repeat the conversation, with the requests that are settled.
        var requests = (
            isLegacy ? updates[earlier..]
            : own.Count > 0 ? own
            : updates[earlier..].FindAll(update => EventOf(update) != "WorkflowOutputEvent")
        ).SelectMany(update => update.Contents).OfType<ToolApprovalRequestContent>();
        var outputs = prefersOutputs ? updates.FindAll(IsOutput) : [];
        // The updates of concurrent agents are interleaved.
        var inOrder = (outputs.Count > 0 ? outputs : updates).GroupBy(update => (update.AgentId, update.ResponseId)).SelectMany(one => one);
        return Of(inOrder.ToAgentResponse()) with { Requests = [.. requests], Inputs = [.. own.SelectMany(WorkflowRequest.In)] };
    }

    /// <summary>Throws the failure that an update of a workflow reports. The framework itself goes on after that of a nested workflow.</summary>
    public static void ThrowIfFailure(AgentResponseUpdate update)
    {
        if (ExceptionIn(update) is { } error)
        {
            ExceptionDispatchInfo.Throw(Unwrapped(error));
        }

        if (update.Contents.Any(content => content is ErrorContent))
        {
            throw NoAnswer();
        }
    }

    private static string? EventOf(AgentResponseUpdate update) => update.RawRepresentation?.GetType().Name;

    private static bool IsOutput(AgentResponseUpdate update) =>
        EventOf(update) == "WorkflowOutputEvent"
        && update.Contents.Count > 0
        && (SdkObjects.At(update.RawRepresentation, "Tags") as IEnumerable)
            ?.Cast<object>()
            .Any(tag => SdkObjects.TextAt(tag) == "intermediate")
            is not true;

    private static Exception? ExceptionIn(AgentResponseUpdate update) =>
        EventOf(update) is "ExecutorFailedEvent" or "WorkflowErrorEvent" or "SubworkflowErrorEvent"
            ? SdkObjects.At(update.RawRepresentation, "Data") as Exception
            : null;

    private static Exception Unwrapped(Exception error) =>
        error is TargetInvocationException { InnerException: { } inner } ? Unwrapped(inner) : error;

    private static PermanentFailure NoAnswer() =>
        new(
            "The agent has no answer: a model refused, a content filter stopped it, or the framework reported an error.",
            ReasonCode.QualityRejected
        );
}
