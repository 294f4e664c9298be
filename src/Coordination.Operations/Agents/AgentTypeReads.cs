using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>What an agent type declares about itself.</summary>
/// <param name="Owner">Who is responsible for it; null if not declared.</param>
/// <param name="Contact">How to reach the owner.</param>
/// <param name="Purpose">What it is for.</param>
/// <param name="Tools">Its tools, with their effect classes.</param>
/// <param name="Calls">Its limits for child runs; null if only the host's limits apply.</param>
internal sealed record AgentAbout(
    string? Owner,
    string? Contact,
    string? Purpose,
    IReadOnlyDictionary<string, string>? Tools,
    CallLimits? Calls
);

/// <summary>Steps of an agent type that no current worker claims, because a worker of another version began them.</summary>
/// <param name="Definitions">For which versions they wait.</param>
/// <param name="Rows">The first hundred of them, the oldest first.</param>
internal sealed record LeftSteps(IReadOnlyList<LeftDefinition> Definitions, IReadOnlyList<LeftStep> Rows);

/// <summary>A version of an agent that steps wait for.</summary>
/// <param name="Definition">As <c>AgentOptions.Definition</c> names it.</param>
/// <param name="Steps">How many.</param>
internal sealed record LeftDefinition(string Definition, int Steps);

/// <summary>A step that waits for a worker of another version.</summary>
internal sealed record LeftStep(Guid RunId, string StepId, string Definition, DateTimeOffset Since);

/// <summary>Reads the declarations of agent types, and their steps that wait for another version.</summary>
internal sealed class AgentTypeReads(Reads reads)
{
    private static readonly Sql MaxSteps = $"100";
    private static readonly Sql MaxTypes = $"5000";

    public async Task<IReadOnlyDictionary<string, AgentAbout>> AboutAsync(CancellationToken cancellationToken)
    {
        var types = await reads.QueryAsync(
            $"SELECT agent_type, owner, contact, purpose, tools, call_depth, called_runs FROM coordination.coord_v1_agent_types LIMIT {MaxTypes}",
            row =>
                (
                    Type: row.Text("agent_type"),
                    About: new AgentAbout(
                        row.TextOrNull("owner"),
                        row.TextOrNull("contact"),
                        row.TextOrNull("purpose"),
                        row.IsNull("tools") ? null : JsonSerializer.Deserialize<Dictionary<string, string>>(row.Text("tools")),
                        row.IsNull("call_depth") && row.IsNull("called_runs")
                            ? null
                            : new CallLimits { Depth = row.IntOrNull("call_depth"), Runs = row.IntOrNull("called_runs") }
                    )
                ),
            cancellationToken
        );
        return types.ToDictionary(type => type.Type, type => type.About, StringComparer.Ordinal);
    }

    public async Task<LeftSteps> LeftAsync(string agentType, CancellationToken cancellationToken)
    {
        Sql left = $"""
            coordination.coord_v1_claims
            WHERE agent_type = {agentType} AND state = 'open' AND owner IS NULL AND needs_definition IS NOT NULL
            """;
        var definitions = await reads.QueryAsync(
            $"SELECT needs_definition, count(*) AS steps FROM {left} GROUP BY needs_definition ORDER BY needs_definition",
            row => new LeftDefinition(row.Text("needs_definition"), (int)row.Long("steps")),
            cancellationToken
        );
        return definitions.Count == 0
            ? new LeftSteps([], [])
            : new LeftSteps(
                definitions,
                await reads.QueryAsync(
                    $"SELECT run_id, step_id, needs_definition, created_at FROM {left} ORDER BY created_at, run_id, step_id LIMIT {MaxSteps}",
                    row => new LeftStep(row.Id("run_id"), row.Text("step_id"), row.Text("needs_definition"), row.Time("created_at")),
                    cancellationToken
                )
            );
    }
}
