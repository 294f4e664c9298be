using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Tests.LifeCycles;

/// <summary>Calls <see cref="Coordination.Sagas.Runs.RunRules"/>, and fails the test if a declaration does not allow the decision.</summary>
internal static class CheckedRules
{
    public static Decision Start(SubmitRun submission, RunContext context) =>
        Check(Declaration.Initial, submission, RunRules.Start(submission, context));

    public static Decision Decide(RunState state, IRunMessage message, RunContext context) =>
        Check($"{state.Status}", message, RunRules.Decide(state, message, context));

    private static Decision Check(string from, IRunMessage message, Decision decision)
    {
        var taken = new Transition(from, message.GetType().Name, $"{decision.Next.Status}");
        Declaration.OfRuns.Violation(taken, decision.Refusal is not null).ShouldBeNull();
        decision.StepTransitions.Where(transition => !transition.IsDeclared).ShouldBeEmpty();
        return decision;
    }
}
