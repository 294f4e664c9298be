using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Reads ballots and their records. The views <c>own_ballot</c> and <c>own_ballot_rejection</c> show a team only its own rows.</summary>
internal sealed class BallotQueries(IUnitOfWorkFactory units)
{
    private static readonly Sql Columns = $"""
        ballot_id, tenant, run_id, policy, tier, requester, question, options, voters, round, status, outcome, option, decided_by, people,
        opened_at, ends_at, decided_at, erased_at, erasure_verdict
        """;

    private readonly Sql records = Sql.Raw(
        units.Dialect.Table(units.Dialect.TeamLogin is null ? "coord_v1_ballot_record" : "own_ballot_record")
    );

    public async Task<BallotInfo?> FindAsync(Guid ballotId, CancellationToken cancellationToken)
    {
        var found = await units.QueryAsync(
            $"SELECT {Columns} FROM coordination.own_ballot WHERE ballot_id = {ballotId}",
            Read,
            cancellationToken
        );
        if (found.Count > 0)
        {
            return found[0];
        }

        var refused = await units.QueryAsync(
            $"SELECT tenant, reason, problems, erased_at FROM coordination.own_ballot_rejection WHERE ballot_id = {ballotId} ORDER BY at",
            row => new BallotInfo
            {
                BallotId = ballotId,
                Tenant = row.Text("tenant"),
                Policy = "",
                Tier = "",
                Requester = "",
                Question = "",
                Options = [],
                Voters = 0,
                Round = 0,
                Status = "refused",
                Outcome = row.Text("reason"),
                Problems = row.Text("problems"),
                ErasedAt = row.TimeOrNull("erased_at"),
            },
            cancellationToken
        );
        return refused.Count > 0 ? refused[0] : null;
    }

    /// <summary>The latest first.</summary>
    public async Task<IReadOnlyList<BallotInfo>> ListAsync(string? status, Guid? runId, int limit, CancellationToken cancellationToken)
    {
        runId = await JoinedRuns.ResolveAsync(units, runId, cancellationToken);
        var (ofStatus, ofRun) = (Sql.If(status is not null, $"AND status = {status}"), Sql.If(runId is not null, $"AND run_id = {runId}"));
        return await units.QueryAsync(
            $"SELECT {Columns} FROM coordination.own_ballot WHERE TRUE {ofStatus} {ofRun} ORDER BY opened_at DESC LIMIT {limit}",
            Read,
            cancellationToken
        );
    }

    /// <summary>Returns the ballots that await people, of some runs or of the whole installation, the earliest deadline first.</summary>
    public Task<IReadOnlyList<BallotInfo>> ForPeopleAsync(Guid[]? runIds, int limit, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT {Columns} FROM coordination.own_ballot WHERE status = 'people'
            {Sql.If(runIds is not null, $"AND run_id {runIds ?? []:in}")}
            ORDER BY ends_at, ballot_id LIMIT {limit}
            """,
            Read,
            cancellationToken
        );

    /// <summary>Empty while votes are sealed.</summary>
    public Task<IReadOnlyList<BallotLine>> RecordAsync(Guid ballotId, CancellationToken cancellationToken) =>
        LinesAsync($"ballot_id = {ballotId}", cancellationToken);

    /// <summary>Returns the lines of some kinds from the records of several ballots.</summary>
    public Task<IReadOnlyList<BallotLine>> LinesAsync(Guid[] ballotIds, string[] kinds, CancellationToken cancellationToken) =>
        LinesAsync($"ballot_id {ballotIds:in} AND kind {kinds:in}", cancellationToken);

    private Task<IReadOnlyList<BallotLine>> LinesAsync(Sql condition, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"SELECT ballot_id, seq, at, kind, line, hash, record_hash FROM {records} WHERE {condition} ORDER BY seq",
            row => new BallotLine(
                row.Id("ballot_id"),
                row.Int("seq"),
                row.Time("at"),
                row.Text("kind"),
                row.Text("line"),
                row.Text("hash"),
                row.Text("record_hash")
            ),
            cancellationToken
        );

    private static BallotInfo Read(Row row) =>
        new()
        {
            BallotId = row.Id("ballot_id"),
            Tenant = row.Text("tenant"),
            RunId = row.IdOrNull("run_id"),
            Policy = row.Text("policy"),
            Tier = row.Text("tier"),
            Requester = row.Text("requester"),
            Question = row.Text("question"),
            Options = row.Texts("options"),
            Voters = row.IntOrNull("voters") ?? 0,
            Round = row.IntOrNull("round") ?? 0,
            Status = row.Text("status"),
            Outcome = row.TextOrNull("outcome"),
            Option = row.TextOrNull("option"),
            DecidedBy = row.TextOrNull("decided_by"),
            People = row.IntOrNull("people"),
            OpenedAt = row.TimeOrNull("opened_at"),
            EndsAt = row.TimeOrNull("ends_at"),
            DecidedAt = row.TimeOrNull("decided_at"),
            ErasedAt = row.TimeOrNull("erased_at"),
            ErasureVerdict = row.TextOrNull("erasure_verdict"),
        };
}
