using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;

namespace Coordination.Operations;

/// <summary>Reads the ballots whose right option was reported, and measures their voters.</summary>
internal sealed class IndependenceReads(Reads reads)
{
    public const int DefaultDays = 90;
    public const int MaxDays = 3_650;
    public const int MaxBallots = 5_000;

    /// <summary>Records contain rationales, so only so many are in memory at once.</summary>
    private const int Batch = 200;

    private static readonly string[] Kinds = [BallotRecordKind.Vote, BallotRecordKind.Closed, BallotRecordKind.Outcome];

    /// <param name="policy">A policy's name, with or without its version; null for all.</param>
    /// <param name="days">Includes the ballots that were opened within so many days.</param>
    /// <param name="tenants">Null for all.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async Task<IndependenceReport> ReportAsync(
        string? policy,
        int days,
        IEnumerable<string>? tenants,
        CancellationToken cancellationToken
    )
    {
        var where = Conditions.Where([
            (Sql)$"opened_at >= {-TimeSpan.FromDays(days):fromNow}",
            Conditions.Tenants(tenants),
            policy is null ? null : (Sql)$"(policy = {policy} OR substr(policy, 1, {policy.Length + 1:literal}) = {policy + "."})",
            (Sql)$"EXISTS (SELECT 1 FROM coordination.ballot_record r WHERE r.ballot_id = b.ballot_id AND r.kind = 'outcome')",
        ]);
        var reported = await reads.QueryAsync(
            $"SELECT ballot_id, tenant, policy, options FROM coordination.coord_v1_ballots b {where} ORDER BY opened_at DESC LIMIT {MaxBallots + 1:literal}",
            row => new Reported(row.Id("ballot_id"), row.Text("tenant"), row.Text("policy"), row.Texts("options")),
            cancellationToken
        );
        List<PolicyIndependence> policies = [];
        foreach (var group in reported.Take(MaxBallots).GroupBy(ballot => (ballot.Tenant, ballot.Policy)))
        {
            List<ScoredBallot> scored = [];
            foreach (var batch in group.Chunk(Batch))
                scored.AddRange(await ScoreAsync(batch, cancellationToken));
            policies.Add(Independence.Of(group.Key.Tenant, group.Key.Policy, scored));
        }
        return new(
            days,
            reported.Count > MaxBallots,
            [.. policies.OrderBy(one => one.Policy, StringComparer.Ordinal).ThenBy(one => one.Tenant, StringComparer.Ordinal)]
        );
    }

    private async Task<IEnumerable<ScoredBallot>> ScoreAsync(Reported[] ballots, CancellationToken cancellationToken)
    {
        Guid[] ids = [.. ballots.Select(ballot => ballot.Id)];
        var lines = await reads.QueryAsync(
            $"""
            SELECT ballot_id, line FROM coordination.coord_v1_ballot_record r
            WHERE ballot_id {ids:in} AND (kind {Kinds:in}
              OR (seq = 1 AND EXISTS (SELECT 1 FROM coordination.ballot_record a WHERE a.ballot_id = r.ballot_id AND a.kind = 'arbiter')))
            ORDER BY seq
            """,
            row => (Id: row.Id("ballot_id"), Line: Parse(row.Text("line"))),
            cancellationToken
        );
        var records = lines.Where(one => one.Line is not null).ToLookup(one => one.Id, one => one.Line!);
        return ballots.Select(ballot => ScoredBallot.Of([.. records[ballot.Id]], ballot.Options)).OfType<ScoredBallot>();
    }

    /// <summary>Returns null for a damaged line, which <c>ballots verify</c> reports.</summary>
    private static BallotRecord? Parse(string line)
    {
        try
        {
            return BallotRecord.Parse(line);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed record Reported(Guid Id, string Tenant, string Policy, IReadOnlyList<string> Options);
}
