using System.Runtime.CompilerServices;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Finds a plan's steps by id. The index of a large plan is kept as long as the plan, so that a decision does not build it again.</summary>
internal sealed class PlanIndex
{
    private const int LargestRebuilt = 16;
    private static readonly ConditionalWeakTable<RunPlan, PlanIndex> Kept = [];
    private readonly IReadOnlyList<PlanStep> steps;
    private readonly Dictionary<string, int> positions;

    private PlanIndex(RunPlan plan)
    {
        steps = plan.Steps;
        positions = new(steps.Count, StringComparer.Ordinal);
        for (var position = 0; position < steps.Count; position++)
            positions.Add(steps[position].Id, position);
    }

    public PlanStep this[string id] => steps[positions[id]];

    public static PlanIndex Of(RunPlan plan) =>
        plan.Steps.Count <= LargestRebuilt ? new(plan) : Kept.GetValue(plan, static large => new(large));

    /// <summary>Returns the step's position in the plan and in <see cref="RunState.Steps"/>.</summary>
    public int PositionOf(string id) => positions[id];
}
