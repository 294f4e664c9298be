using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Creates one span per attempt, in the trace of its command, even if another process resumes it.</summary>
internal static class StepTrace
{
    private const string AttemptCost = "coordination.attempt.cost_usd";
    private const string ConversationId = "gen_ai.conversation.id";

    private static readonly Lock Costs = new();

    public static Activity? Start(string agentType, StepCommand command, Envelope envelope)
    {
        if (!Spans.Source.HasListeners())
        {
            return null;
        }

        var operation =
            command is VoteCommand ? "vote"
            : command.Compensating ? "compensate"
            : "step";
        KeyValuePair<string, object?>[] tags = command is VoteCommand vote
            ?
            [
                new("coordination.ballot_id", command.RunId),
                new("coordination.round", vote.Round),
                new("coordination.agent_type", agentType),
            ]
            :
            [
                new("coordination.run_id", command.RunId),
                new("coordination.step_id", command.StepId),
                new("coordination.attempt", command.Attempt),
                new("coordination.agent_type", agentType),
            ];
        var parent = Spans.ContextOf(envelope.TraceParent, envelope.TraceState);
        var span = Spans.Source.StartActivity($"{operation} {agentType}", ActivityKind.Consumer, parent, tags);
        if (span is { IsAllDataRequested: true })
        {
            Spans.NoteCollected(span, envelope.TraceParent);
            span.SetMessaging(Spans.OwnSystem, operation, "process", Wire.AgentEndpoint(agentType), envelope.MessageId);
            span.SetAgent(agentType, command).SetTag("gen_ai.operation.name", "invoke_agent");
        }

        return span;
    }

    /// <summary>Adds how the attempt ended. Neither a cancellation nor a suspension is an error.</summary>
    public static void SetOutcome(this Activity span, string outcome, object? reply)
    {
        span.SetTag("coordination.outcome", outcome);
        if (outcome is FailureClass.Transient or FailureClass.Permanent or FailureClass.Timeout or "fenced" or "lost")
        {
            var failure = reply as StepFailed;
            span.SetTag("coordination.incident_id", failure?.IncidentId).SetError(failure?.Reason ?? outcome);
        }
    }

    /// <summary>Gives the current attempt's span, and with it the spans of its calls, the id of the conversation whose turn it is.</summary>
    public static void SetConversation(Guid id) => AttemptOf(Activity.Current)?.SetTag(ConversationId, $"{id}");

    /// <summary>Names the agent and its conversation, which by default lasts for all attempts of a step.</summary>
    public static Activity SetAgent(this Activity span, string agentType, StepCommand command) =>
        span.SetTag("gen_ai.agent.name", agentType)
            .SetTag(ConversationId, AttemptOf(span)?.GetTagItem(ConversationId) ?? $"{command.RunId}/{command.StepId}");

    /// <summary>Adds a call's cost to its span and to its attempt's total, because a tail sampler cannot add up spans.</summary>
    public static void AddCost(Activity call, double usd)
    {
        call.SetTag("coordination.cost_usd", usd);
        var attempt = AttemptOf(call.Parent);
        lock (Costs)
        {
            attempt?.SetTag(AttemptCost, usd + (attempt.GetTagItem(AttemptCost) as double? ?? 0));
        }
    }

    private static Activity? AttemptOf(Activity? span)
    {
        while (span is not null && (span.Source != Spans.Source || span.Kind != ActivityKind.Consumer))
        {
            span = span.Parent;
        }

        return span;
    }

    /// <summary>Adds the run, step and attempt to every log line of the agent.</summary>
    public static IDisposable? BeginStep(this ILogger logger, StepCommand command, string agentType) =>
        logger.BeginScope(
            new Dictionary<string, object>(StringComparer.Ordinal)
            {
                ["RunId"] = command.RunId,
                ["StepId"] = command.StepId,
                ["Attempt"] = command.Attempt,
                ["AgentType"] = agentType,
            }
        );
}
