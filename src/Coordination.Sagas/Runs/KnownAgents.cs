using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>The agent types that plans may name, with the contracts their agents have announced.</summary>
internal sealed class KnownAgents(IReadOnlyList<AnnouncedAgent> announced, IReadOnlyCollection<string> local)
{
    public static readonly KnownAgents None = new([], []);

    private readonly ILookup<string, string?> contracts = announced.ToLookup(a => a.Type, a => a.Contract, StringComparer.Ordinal);
    private readonly HashSet<string> cannotUndo = announced.Where(a => a.CannotUndo).Select(a => a.Type).ToHashSet(StringComparer.Ordinal);
    private readonly HashSet<string> types = announced.Select(a => a.Type).Concat(local).ToHashSet(StringComparer.Ordinal);

    public IReadOnlyCollection<string> Types => types;

    /// <summary>Returns every agent type that the plan names for steps, compensations and electorates.</summary>
    public static IEnumerable<string> Named(RunPlan plan) =>
        plan.Steps.SelectMany(step => (step.Electorate ?? []).Append(step.AgentType).Append(step.Compensation?.AgentType)).OfType<string>();

    /// <summary>As if every agent type that the plan names were known.</summary>
    public KnownAgents AndThoseOf(RunPlan plan) => new(announced, [.. local, .. Named(plan)]);

    /// <summary>Whether everything the plan names is known.</summary>
    public bool Know(RunPlan plan) =>
        plan.Steps.All(step =>
            step.AgentType is not null
            && types.Contains(step.AgentType)
            && (step.Contract is null or VotePlan.Contract || contracts[step.AgentType].Contains(step.Contract))
            && (step.Electorate ?? []).All(types.Contains)
            && (step.Compensation is not { } undo || (types.Contains(undo.AgentType) && !cannotUndo.Contains(undo.AgentType)))
        );

    /// <summary>Reports compensations assigned to agents that cannot compensate. Their steps' effects would remain if the run failed.</summary>
    public IEnumerable<Problem> NotUndone(RunPlan plan)
    {
        for (var i = 0; i < plan.Steps.Count; i++)
        {
            if (plan.Steps[i].Compensation is { AgentType: { } type } && cannotUndo.Contains(type))
            {
                yield return new Problem
                {
                    Code = ReasonCode.AdmissionDenied,
                    Path = $"plan.steps[{i}].compensation.agentType",
                    Message =
                        $"agent '{type}' cannot compensate: it declares no undo and no compensation (in C#, IUndoingAgent or ICompensatingAgent)",
                };
            }
        }
    }

    /// <summary>Reports steps whose contract no agent of their type has ever announced. No worker would take them.</summary>
    public IEnumerable<Problem> Unspoken(RunPlan plan)
    {
        for (var i = 0; i < plan.Steps.Count; i++)
        {
            // Skip local agents: their contracts are known only after their announcement is handled.
            if (
                plan.Steps[i] is not { Contract: { } contract and not VotePlan.Contract, AgentType: { } type, Electorate: null }
                || local.Contains(type, StringComparer.Ordinal)
            )
                continue;
            var spoken = contracts[type].OfType<string>().ToList();
            if (spoken.Count > 0 && !spoken.Contains(contract, StringComparer.Ordinal))
            {
                yield return new Problem
                {
                    Code = ReasonCode.AdmissionDenied,
                    Path = $"plan.steps[{i}].contract",
                    Message =
                        $"no agent of type '{type}' has announced contract '{contract}'{Nearest.Hint(contract, spoken)}; known contracts: {string.Join(", ", spoken.Order(StringComparer.Ordinal).Take(20))}",
                };
            }
        }
    }
}

/// <summary>What an agent type has announced.</summary>
/// <param name="Type">Its name.</param>
/// <param name="Contract">One of its contracts; null: it named none.</param>
/// <param name="CannotUndo">None of its instances compensates.</param>
internal sealed record AnnouncedAgent(string Type, string? Contract, bool CannotUndo);
