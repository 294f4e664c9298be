using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>What a step needs of its worker, where not every worker of its agent type is compatible.</summary>
internal static class WorkerNeeds
{
    /// <summary>Returns what the agent lacks for a step that has not started; null if it is compatible.</summary>
    /// <remarks>A worker may also compensate the steps of a contract that it names among the definitions from which it continues.</remarks>
    public static WakeKey.Worker? Of(StepCommand command, IClaimTaker agent) =>
        command.Contract is { } contract
        && !agent.Contracts.Contains(contract, StringComparer.Ordinal)
        && !(command.Compensating && agent.Definitions.Contains(contract, StringComparer.Ordinal))
            ? new WakeKey.Worker(contract, null)
            : null;

    /// <summary>An expiry so distant that the claim never looks abandoned, so workers that do not know about needs skip it.</summary>
    public const long IncompatibleMs = 100L * 366 * 24 * 60 * 60 * 1_000;

    /// <summary>The SQL condition for claims that wait for a compatible worker and match this agent. It takes <see cref="Parameters"/>.</summary>
    public static string Met(SqlDialect sql, string suffix = "") =>
        $"""
            owner IS NULL AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL)
              AND (needs_contract IS NULL OR {sql.AnyOf("needs_contract", "@contracts" + suffix)}
                OR (compensating AND {sql.AnyOf("needs_contract", "@definitions" + suffix)}))
              AND (needs_definition IS NULL OR {sql.AnyOf("needs_definition", "@definitions" + suffix)})
            """;

    public static StatementParameter[] Parameters(IClaimTaker agent, string suffix = "") =>
        [
            ("contracts" + suffix, agent.Contracts.ToArray(), ColumnKind.Text),
            ("definitions" + suffix, agent.Definitions.ToArray(), ColumnKind.Text),
        ];
}
