using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The open claims, for a reader that needs them in one statement with other tables.</summary>
internal static class OpenClaims
{
    public static Sql Query =>
        $"""
            SELECT run_id, step_id, agent_type, owner, expires_at, needs_contract, needs_definition
            FROM coordination.step_claim WHERE state = 'open'
            """;
}
