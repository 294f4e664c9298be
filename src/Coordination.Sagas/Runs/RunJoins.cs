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
        var sql = delivery.Work.Dialect;
        var query = new Statement(
            $"SELECT run_id, watched_by FROM {sql.Table("run")} WHERE run_id = {JoinedRuns.Sql(sql)} AND run_id <> @run AND tenant = @tenant",
            ("run", submissionId, ColumnKind.Uuid),
            ("tenant", delivery.Cause.Tenant, ColumnKind.Text)
        );
        var found = await delivery.Work.QueryAsync(
            query,
            row => (sql.ReadGuid(row, 0), row.IsDBNull(1) ? null : row.GetString(1)),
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
            InputAnswered answer => id => answer with { RunId = id },
            _ => null,
        };
        return readdress is not null && await FindAsync(message.RunId, delivery) is { } run ? readdress(run.RunId) : null;
    }
}
