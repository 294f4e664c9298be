using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Coordination.Contracts;

namespace Coordination.Workers;

// Steps that are added by their contracts.
public sealed partial class PlanBuilder
{
    private bool hasTypedSteps;

#pragma warning disable RS0026 // The overloads differ in their third parameter, which is required.
    /// <summary>Adds a step whose input is known now. As a child run, a plan with such a step inherits its parent's deadline, unless it has its own.</summary>
    /// <param name="id">Unique in the plan: 1 to 64 of <c>a-z 0-9 - _</c>.</param>
    /// <param name="agent">The contract of the agent that executes the step.</param>
    /// <param name="input">The agent's input.</param>
    /// <param name="options">Dependencies, compensation and other settings.</param>
    /// <returns>The step, whose output later steps can use.</returns>
    [OverloadResolutionPriority(1)]
    public StepHandle<TOutput> AddStep<TInput, TOutput>(
        string id,
        AgentContract<TInput, TOutput> agent,
        TInput input,
        PlanStepOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(input);
        return Add(id, agent, ContractInput.Of(input), inputFrom: null, options);
    }

    /// <summary>Adds a step whose input uses the outputs of earlier steps, and that therefore waits for them.</summary>
    /// <param name="id">Unique in the plan: 1 to 64 of <c>a-z 0-9 - _</c>.</param>
    /// <param name="agent">The contract of the agent that executes the step.</param>
    /// <param name="input">
    /// For example <c>() => new(claim.Id, pay.Output.Id)</c>. Each member is either a value that is known now, or a member of an earlier step's
    /// <see cref="StepHandle{TOutput}.Output"/>.
    /// </param>
    /// <param name="options">Dependencies, compensation and other settings.</param>
    /// <returns>The step, whose output later steps can use.</returns>
    /// <exception cref="ArgumentException">The expression computes with an output, or uses a step of another plan.</exception>
    public StepHandle<TOutput> AddStep<TInput, TOutput>(
        string id,
        AgentContract<TInput, TOutput> agent,
        Expression<Func<TInput>> input,
        PlanStepOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(input);
        if (!OutputPath.IsIn(input.Body))
        {
            return AddStep(id, agent, (TInput)OutputPath.ValueOf(input.Body)!, options);
        }

        var wiring = StepWiring.Of(id, input, this);
        return Add(id, agent, wiring.Input, wiring.InputFrom, options);
    }
#pragma warning restore RS0026

    /// <summary>Starts the plan of a typed call or submission: one step, named after the agent type.</summary>
    internal static PlanBuilder Of<TInput, TOutput>(AgentContract<TInput, TOutput> agent, TInput input)
    {
        ArgumentNullException.ThrowIfNull(agent);
        var plan = new PlanBuilder(agent.AgentType);
        plan.AddStep(agent.AgentType, agent, input);
        return plan;
    }

    private StepHandle<TOutput> Add<TInput, TOutput>(
        string id,
        AgentContract<TInput, TOutput> agent,
        object input,
        IReadOnlyDictionary<string, string>? inputFrom,
        PlanStepOptions? options
    )
    {
        ArgumentNullException.ThrowIfNull(agent);
        options ??= new();
        Step(
            id,
            agent.AgentType,
            input,
            options.After,
            inputFrom,
            options.Timeout,
            options.Retry,
            compensateWith: options.Compensate ? agent.AgentType : null,
            pivot: options.Pivot,
            optional: options.Optional,
            contract: agent.Name,
            decision: options.Decision
        );
        hasTypedSteps = true;
        return new(id, this);
    }
}
