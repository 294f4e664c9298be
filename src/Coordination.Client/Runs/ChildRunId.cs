using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>Derives the id of a child run, which is the same in every attempt and every process.</summary>
internal static class ChildRunId
{
    public static Guid IdOf(StepCaller step, bool undoes, string name, bool allowed) =>
        IdOf(step.Cause.Tenant, step.RunId, step.StepId, undoes, name, allowed);

    /// <summary>Whether a step has called the run in its execution, and not in its reversal.</summary>
    public static bool IsOfExecution(SubmitRun submission, string tenant) =>
        submission.Parent is { Call: { } name } step
        && (
            submission.RunId == IdOf(tenant, step.RunId, step.StepId, undoes: false, name, allowed: false)
            || submission.RunId == IdOf(tenant, step.RunId, step.StepId, undoes: false, name, allowed: true)
        );

    private static Guid IdOf(string tenant, Guid runId, string stepId, bool undoes, string name, bool allowed) =>
        DerivedRun.IdOf(runId, $"{tenant}\n{runId:N}\n{stepId}\n{(undoes ? "undo" : "do")}\n{(allowed ? "allowed" : "")}\n{name}");
}
