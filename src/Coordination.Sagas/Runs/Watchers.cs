using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Authorizes a team's access to a run. A team can see and cancel the runs it submitted, with their descendants, and can reply for the steps of its agents. Hosts, and
/// senders from before there were teams, are not restricted.
/// </summary>
internal static class Watchers
{
    /// <summary>Returns the parent's watchers plus the team that submits this run.</summary>
    public static string? And(string? above, Team? team) => team is null || Has(above, team) ? above : $"{above ?? "\n"}{team.Login}\n";

    /// <summary>Why the team may not send this about the run; null when it may.</summary>
    public static string? Refusal(Team team, RunState run, string? watchedBy, IRunMessage message) =>
        message switch
        {
            IStepMessage step when AgentTypeOf(run, step) is { } type && !team.Types.Contains(type, StringComparer.Ordinal) =>
                $"Step '{step.StepId}' of run {run.RunId} has agent type '{type}', which does not belong to team '{team.Name}'.",
            SubmitRun or CancelRun when !Has(watchedBy, team) && !(message is CancelRun && team.ForPeople) =>
                $"Run {run.RunId} was not submitted by team '{team.Name}'.",
            _ => null,
        };

    /// <summary>Why the team may not join a run by its business scope: it would wait for a result that it cannot read.</summary>
    public static Problem? JoinRefusal(Team team, string? watchedBy) =>
        Has(watchedBy, team)
            ? null
            : new Problem
            {
                Code = ReasonCode.IdempotencyConflict,
                Path = "businessScope",
                Message = $"An unfinished run of this requester and business scope exists, and team '{team.Name}' did not submit it.",
            };

    public static bool Has(string? watchedBy, Team team) => watchedBy?.Contains($"\n{team.Login}\n", StringComparison.Ordinal) is true;

    /// <summary>Returns the agent type that may send this message: the step's or its compensation's. Null if there is no such step.</summary>
    private static string? AgentTypeOf(RunState run, IStepMessage message)
    {
        if (run.Find(message.StepId) is not { } step)
            return null;
        var undoes =
            message is StepCompensated
            || (message is not StepCompleted && step.Status is StepStatus.Compensating or StepStatus.CompensationWait);
        return undoes ? run.CompensationOf(step.Id)?.AgentType ?? step.AgentType : step.AgentType;
    }
}
