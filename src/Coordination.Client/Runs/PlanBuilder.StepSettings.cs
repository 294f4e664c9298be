using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// Settings of the last added step, for a call or a submission by contract, which has no PlanStepOptions.
public sealed partial class PlanBuilder
{
    private bool keepsCompleted;

    /// <summary>Whether the caller has said what happens to the last step if later work fails.</summary>
    internal bool HasChosenCompensation { get; private set; }

    /// <summary>Says whether the agent of the last added step compensates it if its run, or the run that has called it, does not complete.</summary>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder Compensate(bool compensates = true)
    {
        (HasChosenCompensation, keepsCompleted) = (true, !compensates);
        return ChangeLast(
            nameof(Compensate),
            step => step with { Compensation = compensates ? new CompensationPlan { AgentType = step.AgentType } : null }
        );
    }

    /// <summary>Makes the last added step the point of no return. Once it has completed, nothing is compensated, also in the run that has called it.</summary>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder Pivot()
    {
        HasChosenCompensation = true;
        return ChangeLast(nameof(Pivot), step => step with { Pivot = true });
    }

    /// <summary>Sets the retry policy of the last added step.</summary>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder Retry(RetryPolicy retry) => ChangeLast(nameof(Retry), step => step with { Retry = retry });

    /// <summary>Sets the time that one attempt of the last added step may take.</summary>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder Timeout(TimeSpan timeout) => ChangeLast(nameof(Timeout), step => step with { TimeoutMs = Milliseconds(timeout) });

    /// <summary>Has a ballot decide on the last added step with exactly its input. The decision allows one effect with that input as its arguments.</summary>
    /// <exception cref="InvalidOperationException">The plan has no step yet.</exception>
    public PlanBuilder Decision(DecisionPlan decision) => ChangeLast(nameof(Decision), step => step with { Decision = decision });

    /// <inheritdoc cref="Decision(DecisionPlan)"/>
    /// <typeparam name="T">The enum whose members are the options.</typeparam>
    /// <param name="policy">The name of the host's ballot policy.</param>
    /// <param name="question">What the voters are asked.</param>
    /// <param name="allow">The option that allows the step.</param>
    public PlanBuilder Decision<T>(string policy, string question, T allow)
        where T : struct, Enum =>
        Decision(
            new DecisionPlan
            {
                Policy = policy,
                Question = question,
                Allow = allow.ToString(),
                Others = [.. Enum.GetValues<T>().Except([allow]).Select(option => option.ToString())],
            }
        );

    /// <summary>Gives the last added step the input with its unset members, if only the caller knows those.</summary>
    internal void UseWholeInput(JsonElement whole) => wholeInputs[steps.Count - 1] = whole;
}
