using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Erasure;

/// <summary>Finds what still needs a tree's content, or could write more of it.</summary>
internal static class ErasureRefusals
{
    /// <summary>How long the last messages of a run normally stay in the outbox at most.</summary>
    public static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(5);

    /// <summary>Returns the tree with its first refusal, if it has one.</summary>
    public static async Task<ErasureTree> CheckAsync(IUnitOfWork work, ErasureTree tree, bool isForced, CancellationToken cancellationToken)
    {
        Sql these = $"{tree.Ids:in}";
        Sql upgrade = $"UNION ALL SELECT 0, 'upgrade', {tree.RootId}, '' FROM coordination.pending_upgrade";
        // Once retention has deleted its run, nobody can resolve an effect in doubt.
        var found = await work.QueryAsync(
            $"""
            SELECT 2 AS rank, 'run' AS cause, run_id AS id, '' AS name FROM coordination.run WHERE run_id {these} AND ended_at IS NULL
            UNION ALL SELECT 2, 'run', run_id, '' FROM coordination.conversation_turn WHERE run_id {these} AND status = 'open'
            UNION ALL SELECT 3, 'compensation', run_id, '' FROM coordination.run WHERE run_id {these} AND ending LIKE '%"undoUntil":%'
            UNION ALL SELECT 7, 'owed', run_id, not_compensated FROM coordination.run
            WHERE run_id {these} AND not_compensated IS NOT NULL AND NOT {isForced}
            UNION ALL SELECT 7, 'lock', run_id, '' FROM coordination.lock_request WHERE run_id {these}
            UNION ALL SELECT CASE WHEN created_at > {-SettlingTime:fromNow} THEN 9 ELSE 8 END, 'message', group_id, message_type
              FROM coordination.outbox WHERE group_id {these} AND (token IS NULL OR message_type = 'run.submit.v1')
            {Sql.If(PendingUpgrade.IsRecorded(work.Dialect), upgrade)}
            UNION ALL SELECT 4, 'ballot', ballot_id, '' FROM coordination.ballot WHERE ballot_id {these} AND status <> 'Decided'
            UNION ALL SELECT CASE status WHEN 'indoubt' THEN 1 ELSE 6 END, 'effect', run_id, effect_key FROM coordination.effect
              WHERE run_id {these} AND class <> 'pure' AND status IN ('open', 'unknown', 'accepted', 'indoubt')
                AND EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = effect.run_id)
            UNION ALL SELECT 5, 'claim', run_id, step_id FROM ({ErasedClaims.Running(tree.Ids)}) AS running
            ORDER BY 1, 3 LIMIT 1
            """,
            row =>
                tree with
                {
                    Refusal = Explain(row.Text("cause"), row.Id("id"), row.Text("name")),
                    IsSettling = row.Int("rank") == 9,
                    IsUnfinished = row.Text("cause") is "run" or "ballot",
                },
            cancellationToken
        );
        return found is [var refused] ? refused : tree;
    }

    private static string Explain(string cause, Guid id, string name) =>
        cause switch
        {
            "upgrade" => "Hosts of an earlier release may still be running, and could write erased content back. "
                + "Upgrade all hosts and monitors, then run: coordination migrate --finish",
            "run" => $"Run {id} has not ended. Wait for its end, or cancel it: coordination runs cancel {id}",
            "compensation" => $"Run {id} is still compensating. Repeat the erasure when the compensation has ended.",
            "owed" => $"Run {id} still owes the reversal of the steps {name}, which an erased run cannot make. "
                + $"Repeat it with `coordination runs undo {id}`, record one that you have made with --by-hand, or erase with --force.",
            "ballot" => $"Ballot {id} is not decided. Wait for the decision, or cancel the ballot.",
            "effect" => $"Effect {name} of run {id} is in doubt, and its arguments are needed to resolve it. "
                + "Resolve it first, in the monitor or with: coordination effects resolve",
            "claim" => $"A worker is still executing step {name} of {id}. Repeat the erasure when the worker has stopped.",
            "lock" => $"The locks of run {id} are still closed for their lock delay. Repeat the erasure when it has passed.",
            _ =>
                $"A message of {id} ({name}) has not been delivered. Check that a host and the broker are running, and repeat the erasure.",
        };
}
