using System.ComponentModel;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Expands a step with several agents into one ordinary step per agent, which run in parallel, and the original step, which waits for them and compares their outputs.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SeveralAgents
{
    /// <summary>Whether the step has several agents, whose outputs it compares.</summary>
    public static bool AreAsked(PlanStep step) => step.Agents is not null || step.Electorate is not null;

    /// <summary>The plan with a step for each agent. Ids of these end in <c>--</c> and a number from 1.</summary>
    public static RunPlan Expand(RunPlan plan)
    {
        if (!plan.Steps.Any(AreAsked))
            return plan;
        var steps = new List<PlanStep>();
        foreach (var step in plan.Steps)
        {
            if (!AreAsked(step))
            {
                steps.Add(step);
                continue;
            }
            var asked = AgentTypes(step)
                .Select(
                    (agent, i) =>
                        step with
                        {
                            Id = IdOf(step, i + 1),
                            AgentType = agent,
                            Compensation = null,
                            Pivot = null,
                            // A failed agent only contributes no output; the others decide.
                            Optional = true,
                            Agents = null,
                            Electorate = null,
                            Agreement = null,
                            Decision = null,
                        }
                )
                .ToArray();
            steps.AddRange(asked);
            steps.Add(step with { DependsOn = [.. asked.Select(s => s.Id)] });
        }
        return plan with { Steps = steps };
    }

    /// <summary>The plan before <see cref="Expand"/>.</summary>
    internal static RunPlan Collapse(RunPlan plan)
    {
        var asked = plan
            .Steps.Where(AreAsked)
            .SelectMany(step => AgentTypes(step).Select((_, i) => IdOf(step, i + 1)))
            .ToHashSet(StringComparer.Ordinal);
        return asked.Count == 0
            ? plan
            : plan with
            {
                Steps =
                [
                    .. plan
                        .Steps.Where(step => !asked.Contains(step.Id))
                        .Select(step =>
                            AreAsked(step) ? step with { DependsOn = plan.Steps.First(s => s.Id == IdOf(step, 1)).DependsOn } : step
                        ),
                ],
            };
    }

    /// <summary>Returns the agent type of each generated step.</summary>
    public static IReadOnlyList<string> AgentTypes(PlanStep step) =>
        step.Electorate is { } named ? named : [.. Enumerable.Repeat(step.AgentType, step.Agents ?? 1)];

    /// <summary>Returns the id of a generated step. The numbers start at 1.</summary>
    public static string IdOf(PlanStep step, int number) => $"{step.Id}--{number}";

    /// <summary>Returns the number of outputs needed to continue: more than half of the agents.</summary>
    public static int Needed(PlanStep step) => (AgentTypes(step).Count / 2) + 1;
}
