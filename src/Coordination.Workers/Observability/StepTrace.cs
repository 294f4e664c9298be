using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>Creates one span per attempt, in the trace of its command, even if another process resumes it.</summary>
internal static class StepTrace
{
    private static readonly ActivitySource Source = new(PersistenceMetrics.Name);

    public static Activity? Start(string agentType, StepCommand command, Envelope envelope)
    {
        var parent = ActivityContext.TryParse(envelope.TraceParent, envelope.TraceState, isRemote: true, out var sender) ? sender : default;
        if (command is VoteCommand vote)
        {
            return Source.StartActivity(
                $"vote {agentType}",
                ActivityKind.Consumer,
                parent,
                [
                    new("coordination.ballot_id", command.RunId),
                    new("coordination.round", vote.Round),
                    new("coordination.agent_type", agentType),
                ]
            );
        }

        return Source.StartActivity(
            command.Compensating ? $"compensate {agentType}" : $"step {agentType}",
            ActivityKind.Consumer,
            parent,
            [
                new("coordination.run_id", command.RunId),
                new("coordination.step_id", command.StepId),
                new("coordination.attempt", command.Attempt),
                new("coordination.agent_type", agentType),
            ]
        );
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
