using Coordination.Sagas.Consensus;

namespace Coordination.Operations;

/// <summary>Reads the ballots of a run, now or at an earlier moment.</summary>
internal sealed class RunBallotReads(Reads reads, BallotReads ballots)
{
    private const int MaxBallots = 100;

    public async Task<IReadOnlyList<BallotSummary>> BallotsAsync(RunFile file, CancellationToken cancellationToken)
    {
        // Ballots have no index by run, so their ids come from the history.
        var found = new List<BallotSummary>();
        foreach (var id in RunBallots.Of(file.History).Take(MaxBallots))
        {
            if (await ballots.FindAsync(id, cancellationToken) is { } ballot)
                found.Add(ballot);
            else if (await ballots.RefusalAsync(id, cancellationToken) is { } refused)
                found.Add(refused.Ballot);
        }
        if (file.Moment is null || found.Count == 0)
            return found;
        var then = (await RecordsAsync(file, cancellationToken))
            .Where(record => file.Knows(record.Record.At))
            .ToLookup(record => record.BallotId, record => record.Record);
        return [.. found.Select(ballot => BallotThen.Of(ballot, [.. then[ballot.BallotId]]))];
    }

    /// <summary>Returns the entries of the ballots' records, including those after the file's moment. A sealed ballot has none.</summary>
    public Task<IReadOnlyList<(Guid BallotId, BallotRecord Record)>> RecordsAsync(RunFile file, CancellationToken cancellationToken)
    {
        Guid[] ids = [.. RunBallots.Of(file.History)];
        return ids.Length == 0
            ? Task.FromResult<IReadOnlyList<(Guid, BallotRecord)>>([])
            : reads.QueryAsync(
                $"""
                SELECT ballot_id, line FROM coordination.coord_v1_ballot_record
                WHERE ballot_id {ids:in} AND kind IN ('vote', 'answer', 'debate', 'people', 'cancelled', 'decided') ORDER BY ballot_id, seq LIMIT 2000
                """,
                row => (row.Id("ballot_id"), BallotRecord.Parse(row.Text("line"))),
                cancellationToken
            );
    }
}
