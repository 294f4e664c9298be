using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Finds the run that a message means if it has the id of a joined submission.</summary>
internal static class RunJoins
{
    /// <summary>Returns the run of the sender's tenant that the submission joined, if any. The caller checks a team's rights.</summary>
    public static async ValueTask<(Guid RunId, string? WatchedBy)?> FindAsync(Guid submissionId, RunDelivery delivery)
    {
        var joined = Sql.Of(JoinedRuns.Sql, submissionId);
        var found = await delivery.Work.QueryAsync(
            $"SELECT run_id, watched_by FROM coordination.run WHERE run_id = {joined} AND run_id <> {submissionId} AND tenant = {delivery.Cause.Tenant}",
            row => (row.Id("run_id"), row.TextOrNull("watched_by")),
            delivery.Token
        );
        return found is [var run] ? run : null;
    }

    /// <summary>Readdresses a request to the joined run. Returns null if there is none, and for replies and timers, which always have the run's own id.</summary>
    public static async ValueTask<IRunMessage?> ReaddressAsync(IRunMessage message, RunDelivery delivery)
    {
        Func<Guid, IRunMessage>? readdress = message switch
        {
            CancelRun cancel => id => cancel with { RunId = id },
            UndoRun undo => id => undo with { RunId = id },
            RecordReversal reversal => id => reversal with { RunId = id },
            InputAnswered answer => id => answer with { RunId = id },
            _ => null,
        };
        return readdress is not null && await FindAsync(message.RunId, delivery) is { } run ? readdress(run.RunId) : null;
    }
}
