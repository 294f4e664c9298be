using Coordination.Persistence;

namespace Coordination.Client;

// The fencing tokens of attempts that a lock covers.
internal sealed partial class ClaimStore
{
    /// <summary>Draws a token that is higher than all earlier ones. Returns null if the attempt has lost its claim or its lock, because it must not outrank its successor.</summary>
    public async Task<long?> DrawTokenAsync(StepClaim claim, CancellationToken cancellationToken)
    {
        StatementParameter[] values = [("id", claim.Id, ColumnKind.Uuid), ("epoch", claim.Epoch, ColumnKind.Int64)];
        if (!sql.IsSqlite)
        {
            var call = new Statement("SELECT coordination.fencing_token(@id, @epoch)", values);
            return (await units.QueryAsync(call, row => row.IsDBNull(0) ? (long?)null : row.GetInt64(0), cancellationToken))[0];
        }

        await using var work = units.Create();
        var drawn = await work.QueryAsync(
            new Statement(
                """
                UPDATE lock_token SET value = value + 1 WHERE EXISTS (
                  SELECT 1 FROM step_claim c JOIN lock_request r ON r.run_id = c.run_id AND r.step_id IN (c.step_id, '')
                  WHERE c.id = @id AND c.epoch = @epoch AND c.state = 'open' AND r.granted_at IS NOT NULL AND r.closed_until IS NULL)
                RETURNING value
                """,
                values
            ),
            row => row.GetInt64(0),
            cancellationToken
        );
        await work.CommitAsync(cancellationToken);
        return drawn is [var token] ? token : null;
    }
}
