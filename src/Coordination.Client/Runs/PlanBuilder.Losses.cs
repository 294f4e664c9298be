using System.Runtime.CompilerServices;
using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

// Inputs that would not come back equal. A builder has neither a log nor the program's options, so the client or step that submits the plan reports them.
public sealed partial class PlanBuilder
{
    /// <summary>A step is a message's part, whose equality and hash the losses must not change.</summary>
    private static readonly ConditionalWeakTable<PlanStep, CheckProblem[]> LossesOfSteps = new();

    private readonly List<(int Position, CheckProblem Problem)> losses = [];

    internal static void ReportLosses(RunPlan plan, Action<CheckProblem> warnOrRefuse)
    {
        // The plan has not been validated yet.
        foreach (var step in plan.Steps?.OfType<PlanStep>() ?? [])
        {
            if (LossesOfSteps.TryGetValue(step, out var problems))
            {
                Array.ForEach(problems, warnOrRefuse);
            }
        }
    }

    private static string CompensationInput(string id) => $"The input of the compensation of step '{id}'";

    private JsonElement? Json(object? input, string subject, int position) =>
        input is null ? null : StoredValue.Write(input, subject, LossAt(position));

    private Action<CheckProblem> LossAt(int position) => problem => losses.Add((position, problem));

    private PlanStep WithLosses(PlanStep step, int position)
    {
        if (losses.FindAll(loss => loss.Position == position) is { Count: > 0 } own)
        {
            LossesOfSteps.AddOrUpdate(step, [.. own.Select(loss => loss.Problem)]);
        }

        return step;
    }
}
