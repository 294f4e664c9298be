namespace Coordination.Workers;

/// <summary>Derives the id of a child run, which is the same in every attempt and every process.</summary>
internal static class ChildRunId
{
    public static Guid IdOf(StepCaller step, bool undoes, string name, bool allowed) =>
        DerivedRun.IdOf(
            step.RunId,
            $"{step.Cause.Tenant}\n{step.RunId:N}\n{step.StepId}\n{(undoes ? "undo" : "do")}\n{(allowed ? "allowed" : "")}\n{name}"
        );
}
