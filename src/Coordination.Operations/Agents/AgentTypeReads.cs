using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>What agent types say of themselves.</summary>
/// <param name="Owner">Who answers for it; null: nobody has said so.</param>
/// <param name="Contact">Where the owner is reached.</param>
/// <param name="Purpose">What it is for.</param>
/// <param name="Tools">What it may do outside, with the classes of these effects.</param>
/// <param name="Calls">How far its steps may call runs; null: no further than the host allows.</param>
internal sealed record AgentAbout(
    string? Owner,
    string? Contact,
    string? Purpose,
    IReadOnlyDictionary<string, string>? Tools,
    CallLimits? Calls
);

/// <summary>Steps of an agent type that no worker of today takes: a worker of another version has begun them.</summary>
/// <param name="Definitions">For which versions they wait.</param>
/// <param name="Rows">The first hundred of them, the oldest first.</param>
internal sealed record LeftSteps(IReadOnlyList<LeftDefinition> Definitions, IReadOnlyList<LeftStep> Rows);

/// <summary>A version of an agent that steps wait for.</summary>
/// <param name="Definition">As <c>AgentOptions.Definition</c> names it.</param>
/// <param name="Steps">How many.</param>
internal sealed record LeftDefinition(string Definition, int Steps);

/// <summary>A step that waits for a worker of another version.</summary>
internal sealed record LeftStep(Guid RunId, string StepId, string Definition, DateTimeOffset Since);

/// <summary>Reads what is known of agent types beside their processes.</summary>
internal sealed class AgentTypeReads(Reads reads)
{
    private const int MostSteps = 100;
    private const int MostTypes = 5_000;
    private readonly SqlDialect sql = reads.Dialect;

    public async Task<IReadOnlyDictionary<string, AgentAbout>> AboutAsync(CancellationToken cancellationToken)
    {
        var types = await reads.QueryAsync(
            new Statement(
                $"SELECT agent_type, owner, contact, purpose, tools, call_depth, called_runs FROM {sql.Table("coord_v1_agent_types")} LIMIT {MostTypes}"
            ),
            row =>
                (
                    Type: row.GetString(0),
                    About: new AgentAbout(
                        row.Text(1),
                        row.Text(2),
                        row.Text(3),
                        row.IsDBNull(4) ? null : JsonSerializer.Deserialize<Dictionary<string, string>>(row.GetString(4)),
                        row.IsDBNull(5) && row.IsDBNull(6)
                            ? null
                            : new CallLimits
                            {
                                Depth = row.IsDBNull(5) ? null : row.GetInt32(5),
                                Runs = row.IsDBNull(6) ? null : row.GetInt32(6),
                            }
                    )
                ),
            cancellationToken
        );
        return types.ToDictionary(type => type.Type, type => type.About, StringComparer.Ordinal);
    }

    public async Task<LeftSteps> LeftAsync(string agentType, CancellationToken cancellationToken)
    {
        var left =
            $"FROM {sql.Table("coord_v1_claims")} WHERE agent_type = @type AND state = 'open' AND owner IS NULL AND needs_definition IS NOT NULL";
        StatementParameter type = ("type", agentType, ColumnKind.Text);
        var definitions = await reads.QueryAsync(
            new Statement($"SELECT needs_definition, count(*) {left} GROUP BY needs_definition ORDER BY needs_definition", type),
            row => new LeftDefinition(row.GetString(0), (int)row.GetInt64(1)),
            cancellationToken
        );
        return definitions.Count == 0
            ? new LeftSteps([], [])
            : new LeftSteps(
                definitions,
                await reads.QueryAsync(
                    new Statement(
                        $"SELECT run_id, step_id, needs_definition, created_at {left} ORDER BY created_at, run_id, step_id LIMIT {MostSteps}",
                        type
                    ),
                    row => new LeftStep(sql.ReadGuid(row, 0), row.GetString(1), row.GetString(2), sql.ReadTime(row, 3)),
                    cancellationToken
                )
            );
    }
}
