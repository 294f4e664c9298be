using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// Steps that are added by their contracts.
public sealed partial class PlanBuilder
{
    /// <summary>The input of each typed step with its unset members, by the step's position.</summary>
    private readonly Dictionary<int, JsonElement> wholeInputs = [];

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
        var whole = StoredValue.WriteInput(input, typeof(TInput), id, LossAt(steps.Count));
        var full = OmittedInput.WithAllMembers(input, typeof(TInput)) ?? whole;
        return Add(id, agent, ContractInput.Of(input, typeof(TInput)), (whole, full), inputFrom: null, options);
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

        var wiring = StepWiring.Of(id, input, this, LossAt(steps.Count));
        return Add(id, agent, wiring.Input, (WholeJson.Of(wiring.WholeInput), WholeJson.Of(wiring.FullInput)), wiring.InputFrom, options);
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

    /// <summary>Builds the plan of a run that is submitted by a contract.</summary>
    internal static RunPlan OneStep<TInput, TOutput>(AgentContract<TInput, TOutput> agent, TInput input, Action<PlanBuilder>? plan)
    {
        var builder = Of(agent, input);
        plan?.Invoke(builder);
        var built = builder.Build();
        if (built.Steps.Count > 1)
        {
            throw new ArgumentException(
                "A run that is submitted by a contract has one step. For several, build the plan with Plan.Named and AddStep, and submit that.",
                nameof(plan)
            );
        }

        return built;
    }

    private StepHandle<TOutput> Add<TInput, TOutput>(
        string id,
        AgentContract<TInput, TOutput> agent,
        object input,
        (JsonElement Whole, JsonElement Full) forms,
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
            agents: options.Agents,
            agreement: options.Agreement,
            decision: options.Decision
        );
        wholeInputs[steps.Count - 1] = forms.Whole;
        fullInputs[steps.Count - 1] = (forms.Full, typeof(TInput));
        return new(id, this);
    }

    /// <summary>Writes out the unset members that the host needs: all of them for a decision, and otherwise those that the names of locks use.</summary>
    private PlanStep WithNeededDefaults(PlanStep step, int position)
    {
        if (!wholeInputs.TryGetValue(position, out var whole) || whole.ValueKind != JsonValueKind.Object)
        {
            return step;
        }

        if (step.Decision is not null)
        {
            return step with { Input = whole };
        }

        var missing = (step.Locks ?? [])
            .Concat(step.Records ?? [])
            .SelectMany(template => LockNames.Pointers(template ?? ""))
            .Where(pointer => JsonPointer.Find(step.Input!.Value, pointer) is null && JsonPointer.Find(whole, pointer) is not null)
            .Select(pointer => JsonPointer.Tokens(pointer)[0])
            .ToList();
        if (missing.Count == 0)
        {
            return step;
        }

        var input = JsonObject.Create(step.Input!.Value)!;
        missing.ForEach(member => input[member] = JsonSerializer.SerializeToNode(whole.GetProperty(member)));
        return step with { Input = WholeJson.Of(input) };
    }
}
