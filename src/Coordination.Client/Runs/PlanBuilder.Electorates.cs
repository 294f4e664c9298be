using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Coordination.Contracts;

namespace Coordination.Workers;

// Steps that are sent to several agent types, by their contracts.
public sealed partial class PlanBuilder
{
#pragma warning disable RS0026 // The overloads differ in a required parameter.
    /// <summary>Adds a step that each of several agent types executes, and whose output they must agree on.</summary>
    /// <param name="id">Unique in the plan: 1 to 64 of <c>a-z 0-9 - _</c>.</param>
    /// <param name="electorate">The contracts of 2 to 9 agent types. Each is of version 1, or all have the same <see cref="AgentContract.Name"/>.</param>
    /// <param name="input">The input of each agent.</param>
    /// <param name="options">The <see cref="PlanStepOptions.Agreement"/>, and other settings.</param>
    /// <returns>The step, whose output later steps can use.</returns>
    /// <exception cref="ArgumentException">The electorate is empty, or mixes versions.</exception>
    [OverloadResolutionPriority(1)]
    public StepHandle<TOutput> AddStep<TInput, TOutput>(
        string id,
        IReadOnlyList<AgentContract<TInput, TOutput>> electorate,
        TInput input,
        PlanStepOptions? options = null
    ) => AddElectorate(electorate, first => AddStep(id, first, input, options));

    /// <summary>Adds a step that each of several agent types executes, with an input that uses the outputs of earlier steps.</summary>
    /// <inheritdoc cref="AddStep{TInput, TOutput}(string, IReadOnlyList{AgentContract{TInput, TOutput}}, TInput, PlanStepOptions)"/>
    public StepHandle<TOutput> AddStep<TInput, TOutput>(
        string id,
        IReadOnlyList<AgentContract<TInput, TOutput>> electorate,
        Expression<Func<TInput>> input,
        PlanStepOptions? options = null
    ) => AddElectorate(electorate, first => AddStep(id, first, input, options));
#pragma warning restore RS0026

    private StepHandle<TOutput> AddElectorate<TInput, TOutput>(
        IReadOnlyList<AgentContract<TInput, TOutput>> electorate,
        Func<AgentContract<TInput, TOutput>, StepHandle<TOutput>> add
    )
    {
        if (electorate is not [var first, ..])
        {
            throw new ArgumentException("An electorate has 2 to 9 contracts.", nameof(electorate));
        }

        // A step names one contract for all its agents. Without one, it calls each by its agent type.
        var isShared = electorate.All(agent => agent.Name == first.Name);
        if (!isShared && electorate.FirstOrDefault(agent => agent.Name != $"{agent.AgentType}.v1") is { } versioned)
        {
            throw new ArgumentException(
                $"A step cannot ask only one of its agents for '{versioned.Name}'. Give all contracts of the electorate the same Name.",
                nameof(electorate)
            );
        }

        var handle = add(first);
        steps[^1] = steps[^1] with
        {
            Electorate = [.. electorate.Select(agent => agent.AgentType)],
            Contract = isShared ? first.Name : null,
        };
        return handle;
    }
}
