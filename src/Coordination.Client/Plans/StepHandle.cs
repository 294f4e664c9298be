namespace Coordination.Workers;

/// <summary>A step that <c>AddStep</c> has added to a plan. It converts to the step's id.</summary>
/// <typeparam name="TOutput">The step's output.</typeparam>
public sealed class StepHandle<TOutput> : IStepHandle
{
    private readonly object plan;

    internal StepHandle(string id, object plan) => (Id, this.plan) = (id, plan);

    /// <summary>The step's id.</summary>
    public string Id { get; }

    /// <summary>
    /// Stands for the step's output in the input of a later step: <c>plan.AddStep("book", Agents.Ledger, () => new(claim.Id, pay.Output.Id))</c>.
    /// To read the output after the run, call <c>run.Output(step)</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">It is evaluated. The step has no output while its plan is being built.</exception>
    [System.Diagnostics.DebuggerBrowsable(System.Diagnostics.DebuggerBrowsableState.Never)]
    public TOutput Output =>
        throw new InvalidOperationException(
            $"Step '{Id}' has no output while its plan is being built. Use Output directly in the lambda of AddStep, as in () => new(step.Output.Id), or call run.Output(step) after the run."
        );

    object IStepHandle.Plan => plan;

    /// <summary>Returns <see cref="Id"/>, for example for <see cref="PlanStepOptions.After"/>.</summary>
    public static implicit operator string(StepHandle<TOutput> step) => step.Id;

    /// <summary>Returns <see cref="Id"/>.</summary>
    public override string ToString() => Id;
}

internal interface IStepHandle
{
    string Id { get; }

    /// <summary>The builder that has the step.</summary>
    object Plan { get; }
}
