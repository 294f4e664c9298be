using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Creates one span per attempt, in the trace of its command, even if another process resumes it.</summary>
internal static class StepTrace
{
    private static readonly ActivitySource Source = new(PersistenceMetrics.Name);

    public static Activity? Start(string agentType, StepOrder order, Envelope envelope)
    {
        var parent = ActivityContext.TryParse(envelope.TraceParent, envelope.TraceState, isRemote: true, out var sender) ? sender : default;
        if (order is VoteOrder vote)
        {
            return Source.StartActivity(
                $"vote {agentType}",
                ActivityKind.Consumer,
                parent,
                [
                    new("coordination.ballot_id", order.RunId),
                    new("coordination.round", vote.Round),
                    new("coordination.agent_type", agentType),
                ]
            );
        }

        return Source.StartActivity(
            order.Compensating ? $"compensate {agentType}" : $"step {agentType}",
            ActivityKind.Consumer,
            parent,
            [
                new("coordination.run_id", order.RunId),
                new("coordination.step_id", order.StepId),
                new("coordination.attempt", order.Attempt),
                new("coordination.agent_type", agentType),
            ]
        );
    }

    /// <summary>Adds the run, step and attempt to every log line of the agent.</summary>
    public static IDisposable? BeginStep(this ILogger logger, StepOrder order, string agentType) =>
        logger.BeginScope(
            new Dictionary<string, object>(StringComparer.Ordinal)
            {
                ["RunId"] = order.RunId,
                ["StepId"] = order.StepId,
                ["Attempt"] = order.Attempt,
                ["AgentType"] = agentType,
            }
        );
}
