using System.Runtime.CompilerServices;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// The declaration that a repeated call of a child run is a retry.
public sealed partial class PlanBuilder
{
    /// <summary>Only the calling step needs the declaration, so it is no part of the plan's message or of its hash.</summary>
    private static readonly ConditionalWeakTable<RunPlan, object?> PlansForOneRun = new();

    private bool isOnce;

    /// <summary>Declares for a child run that one run is enough: a further call with its name gets the same output or failure.</summary>
    public PlanBuilder Once()
    {
        isOnce = true;
        return this;
    }

    internal static bool IsOnce(RunPlan plan) => PlansForOneRun.TryGetValue(plan, out _);

    private RunPlan WithOnce(RunPlan plan)
    {
        if (isOnce)
        {
            PlansForOneRun.Add(plan, null);
        }

        return plan;
    }
}
